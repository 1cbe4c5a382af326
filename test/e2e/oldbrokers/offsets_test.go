package oldbrokers

import (
	"fmt"
	"regexp"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/lso-exporter/lso-exporter/test/kafka"
	"github.com/lso-exporter/lso-exporter/test/kit"
)

// compareOffsets requires the same offsets and lags from the exporter and from Kafka's tools.
func compareOffsets(i *incident) {
	const (
		group                         = "billing"
		logStart, committed, lso, hwm = 1, 2, 7, 9
		// readable counts "unread" and "committed".
		readable = 2
	)
	i.writePlain("deleted")
	i.writePlain("read")
	i.writePlain("unread")
	i.write("committed")
	i.commit()
	i.write("aborted")
	i.abort()
	i.write("open")
	i.writePlain("blocked")
	i.expect(lso, hwm, "deleted", "read", "unread", "committed")

	ctx, admin := i.t.Context(), kadm.NewClient(i.client)
	at := func(offset int64) kadm.Offsets {
		return kadm.OffsetsList{{Topic: i.topic, At: offset, LeaderEpoch: -1}}.Offsets()
	}
	deleted, err := admin.DeleteRecords(ctx, at(logStart))
	must(i.t, err)
	must(i.t, deleted.Error())
	kit.Until(i.t, patience, pollInterval, "the group's coordinator", func() bool {
		return admin.CommitAllOffsets(ctx, group, at(committed)) == nil
	})

	described := i.run(0, fmt.Sprintf("kafka-consumer-groups.sh --bootstrap-server %s --describe --group %s --timeout %d", i.broker, group, patience.Milliseconds()))
	i.mentions(described.stdout, "CURRENT-OFFSET LOG-END-OFFSET LAG", fmt.Sprintf("%s %s 0 %d %d %d -", group, i.topic, committed, hwm, hwm-committed))
	const earliest, latest = -2, -1
	for time, offset := range map[int]int{earliest: logStart, latest: hwm} {
		listed := i.run(0, fmt.Sprintf("kafka-get-offsets.sh --broker-list %s --topic %s --time %d", i.broker, i.topic, time))
		if want := fmt.Sprintf("%s:0:%d", i.topic, offset); unwrap(listed.stdout) != want {
			i.t.Errorf("%s does not print %s", listed.line, want)
		}
	}
	// No tool prints the LSO, which is the first offset of the open transaction. Kafka 2.8 lacks this tool.
	must(i.t, kafka.WriteScripts(ctx, i.dir, kafka35))
	producers := i.run(0, fmt.Sprintf("kafka-transactions.sh --bootstrap-server %s describe-producers --topic %s --partition 0", i.broker, i.topic))
	// The row begins with the producer ID, and ends with CurrentTransactionStartOffset.
	if row := fmt.Sprintf(`(?m)^%d\s.*\s%d\s*$`, i.producer.ID, lso); !regexp.MustCompile(row).MatchString(producers.stdout) {
		i.t.Errorf("%s prints no transaction that starts at offset %d", producers.line, lso)
	}

	ofPartition := fmt.Sprintf(`{partition="0",topic=%q}`, i.topic)
	ofGroup := fmt.Sprintf(`{group=%q,partition="0",topic=%q}`, group, i.topic)
	for series, value := range map[string]int{
		"kafka_partition_log_start_offset" + ofPartition:   logStart,
		"kafka_partition_last_stable_offset" + ofPartition: lso,
		"kafka_partition_high_watermark" + ofPartition:     hwm,
		"kafka_partition_log_end_offset" + ofPartition:     hwm,
		"kafka_group_partition_committed_offset" + ofGroup: committed,
		"kafka_group_partition_hwm_lag" + ofGroup:          hwm - committed,
		"kafka_group_partition_lso_lag" + ofGroup:          lso - committed,
		"kafka_group_partition_readable_lag" + ofGroup:     readable,
	} {
		kit.AwaitText(i.t, patience, pollInterval, fmt.Sprintf("\n%s %d\n", series, value), func() string { return i.exporter.Get("/metrics") })
	}
}
