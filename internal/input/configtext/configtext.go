// Package configtext holds the parts of error messages that the configuration and
// the command line share: masked addresses, and fixes for Kafka client property names.
package configtext

import (
	"net/netip"
	"regexp"
	"strings"
)

// UseCommandConfig is the fix for a client property in another place.
const UseCommandConfig = "put client properties in a file, and pass it with --command-config"

var withoutSeparators = strings.NewReplacer("-", "", "_", "", ".", "")

// These match names in lower case and without separators.
var (
	bootstrapName = regexp.MustCompile(`^(?:kafka)?(?:bootstrap(?:servers?)?|(?:metadata)?brokerlist)$`)
	propertyName  = regexp.MustCompile(`^(?:kafka)?(?:(?:sasl)?jaas|securityprotocol|ssl(?:truststore|key|ca|certificate|endpoint)|(?:command|consumer|producer)?propert(?:y|ies)$)`)
)

// Replacement returns the fix for an unknown key, variable or flag that has a name
// from Kafka's clients, or else "". brokers is kafka.brokers as that source spells it.
func Replacement(name, brokers string) string {
	name = strings.ToLower(withoutSeparators.Replace(name))
	switch {
	case bootstrapName.MatchString(name):
		return "use " + brokers
	case propertyName.MatchString(name):
		return UseCommandConfig
	}
	return ""
}

// Masked replaces a secret in output.
const Masked = "<secret>"

// beforeAt matches the user information in addresses and URLs. It extends to the
// last @, because a password may contain any character.
var beforeAt = regexp.MustCompile(`(?s)^(\[?(?:[A-Za-z][A-Za-z0-9+.-]*://)?).*@`)

// MaskAddress hides the user information in addresses and URLs, and everything from
// a non-numeric port on, because user:password looks like host:port. It hides all of
// a text with NAME=VALUE parts, such as a connection string.
func MaskAddress(text string) string {
	if strings.Contains(text, "=") {
		return Masked
	}
	text = beforeAt.ReplaceAllString(text, "${1}"+Masked+"@")
	for rest := text; ; {
		colon := strings.IndexByte(rest, ':')
		if colon < 0 {
			return text
		}
		if ip := bracketed.FindStringSubmatchIndex(rest); ip != nil && ip[0] < colon {
			if _, err := netip.ParseAddr(rest[ip[2]:ip[3]]); err == nil {
				rest = rest[ip[1]:]
				continue
			}
		}
		rest = rest[colon+1:]
		if !afterColon.MatchString(rest) {
			return text[:len(text)-len(rest)] + Masked
		}
	}
}

var (
	// bracketed matches what may be an IPv6 address.
	bracketed = regexp.MustCompile(`\[([^\[\]]*)\]`)
	// afterColon matches the texts that are safe to show after a colon: the slashes of
	// a URL scheme, or a port that is a number or a ${NAME} reference.
	afterColon = regexp.MustCompile(`^(?://|(?:[\d:]*\d|\$\{\w+\})(?:$|[\s,;/\]"'])|$)`)
)
