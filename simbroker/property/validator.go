package property

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// The functions below validate values that type, range and valid values cannot
// describe. They receive the trimmed text.

// gzipLevel implements CompressionType.GZIP's validator.
func gzipLevel(d *Definition, text string) *ValueError {
	if n, _ := strconv.Atoi(text); n != -1 && (n < 1 || n > 9) {
		return d.bad(text, "Value must be between 1 and 9 or equal to -1", "-1, or 1 to 9")
	}
	return nil
}

// compressionCodec validates a numeric compression type.
func compressionCodec(d *Definition, text string) *ValueError {
	if n, _ := strconv.Atoi(text); n < 0 || n > 4 {
		return d.refuse(text, "Unknown compression type id: "+text, "0 (none), 1 (gzip), 2 (snappy), 3 (lz4) or 4 (zstd)")
	}
	return nil
}

var throttledReplica = regexp.MustCompile(`^([0-9]+:[0-9]+)?$`)

// throttledReplicas implements ThrottledReplicaListValidator.
func throttledReplicas(d *Definition, text string) *ValueError {
	elements := elementsOf(text)
	if len(elements) == 1 && elements[0] == "*" || !slices.ContainsFunc(elements, func(e string) bool { return !throttledReplica.MatchString(e) }) {
		return nil
	}
	return d.bad("["+strings.Join(elements, ", ")+"]",
		d.Name+" must be the literal '*' or a list of replicas in the following format: [partitionId]:[brokerId],[partitionId]:[brokerId],...",
		"* or a comma-separated list of PARTITION:BROKER")
}

// isoDuration matches the input of Java's Duration.parse, in upper case and
// without signs.
var isoDuration = regexp.MustCompile(`^P(\d+D)?(T(\d+H)?(\d+M)?(\d+(\.\d{0,9})?S)?)?$`)

// offsetReset implements ShareGroupAutoOffsetResetStrategy's validator.
func offsetReset(d *Definition, text string) *ValueError {
	duration, by := strings.CutPrefix(text, "by_duration:")
	duration = strings.ToUpper(duration)
	if text == "earliest" || text == "latest" || by && isoDuration.MatchString(duration) && !strings.HasSuffix(duration, "P") && !strings.HasSuffix(duration, "T") {
		return nil
	}
	return d.bad(text, fmt.Sprintf("Invalid value `%s` for configuration %s. The value must be either 'earliest', 'latest' or of the format 'by_duration:<PnDTnHnMn.nS>'.", text, d.Name),
		"earliest, latest, or by_duration: followed by a duration such as PT1H")
}

// assignors returns a validator for the names and classes of Kafka's built-in
// assignors.
func assignors(names ...string) func(d *Definition, text string) *ValueError {
	return func(d *Definition, text string) *ValueError {
		for _, e := range elementsOf(text) {
			if !slices.Contains(names, e) {
				return d.refuse(text, fmt.Sprintf("Class %s cannot be found", e), "one or more of "+strings.Join(names, ", "))
			}
		}
		return nil
	}
}

// classicProtocol checks that group.coordinator.rebalance.protocols includes
// the classic protocol.
func classicProtocol(d *Definition, text string) *ValueError {
	if slices.Contains(elementsOf(text), "classic") {
		return nil
	}
	return d.refuse(text, "Disabling the 'classic' protocol is not supported.", "a list that includes classic")
}

// connectionOverrides validates a comma-separated list of host:number.
func connectionOverrides(d *Definition, text string) *ValueError {
	const remedy = "a comma-separated list of HOST:CONNECTIONS"
	for _, e := range elementsOf(text) {
		_, connections, found := strings.CutLast(e, ":")
		switch {
		case e == "":
		case !found:
			return d.refuse(text, fmt.Sprintf("Error parsing configuration property '%s': begin 0, end -1, length %d", d.Name, len(e)), remedy)
		default:
			if _, err := strconv.ParseInt(strings.TrimSpace(connections), 10, 32); err != nil {
				return d.refuse(text, fmt.Sprintf("For input string: %q", strings.TrimSpace(connections)), remedy)
			}
		}
	}
	return nil
}

// notEmptyText implements NonEmptyString.
func notEmptyText(d *Definition, text string) *ValueError {
	if text == "" {
		return d.bad(text, "String must be non-empty", "a name")
	}
	return nil
}
