package advice

import (
	"fmt"
	"hash/crc32"
	"slices"

	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/lag"
)

// Flag is a flag with its value. A switch has no value.
type Flag struct{ Name, Value string }

// Transaction identifies a transaction's records in one partition, as far as they are known.
type Transaction struct {
	TransactionalID string
	ProducerID      lag.OptionalInt[int64]
	Topic           string
	Partition       int32
	Start           lag.Offset
}

// TransactionOf returns the transaction that holds a partition.
func TransactionOf(topic string, partition int32, b *lag.Blocker) Transaction {
	t := Transaction{TransactionalID: b.TransactionalID, Topic: topic, Partition: partition}
	if producer, known := b.Producer.Get(); known {
		t.ProducerID = lag.KnownInt(int64(producer.ID))
		t.Start, _ = producer.Start.Get()
	}
	return t
}

// backupName leaves out the topic, because generated topic names are too long for an alert.
func (t Transaction) backupName(prefix string) string {
	producer, _ := t.ProducerID.Get()
	return fmt.Sprintf("%s-%d-%d-%d.jsonl", prefix, producer, t.Partition, t.Start)
}

// partitionBackupName adds a checksum of the topic, because one transaction often has the same partition
// number and offset in two topics.
func (t Transaction) partitionBackupName() string {
	return t.backupName(fmt.Sprintf("open-%08x", crc32.ChecksumIEEE([]byte(t.Topic))))
}

// Range returns the flag with which repair finds the transaction after it has ended.
func (t Transaction) Range() Flag {
	return Flag{"--range", fmt.Sprintf("%s:%d:%d", t.Topic, t.Partition, t.Start)}
}

// RangeOf returns the flag with which repair checks some offsets.
func RangeOf(d lag.Doubt) Flag {
	return Flag{"--range", fmt.Sprintf("%s:%d:%d-%d", d.Topic, d.Partition, d.First, d.Last)}
}

// Locate is like Select for transactions of one partition, but also says where their records are. The
// command then works after they have ended, without an exporter's memory.
func Locate(transactions ...Transaction) []Flag {
	var ranges []Flag
	anonymous := slices.Clone(transactions)
	for i, t := range transactions {
		if !t.ProducerID.IsKnown() { // then neither is its start
			return Select(transactions...)
		}
		ranges = append(ranges, t.Range())
		anonymous[i].TransactionalID = ""
	}
	if first, last := transactions[0], transactions[len(transactions)-1]; len(ranges) > 1 && !usable(ranges) {
		ranges = []Flag{RangeOf(lag.Doubt{Topic: first.Topic, Partition: first.Partition, First: first.Start, Last: last.Start})}
	}
	selection := Select(transactions...)
	if !usable(slices.Concat(selection, ranges)) {
		selection = Select(anonymous...)
	}
	if selection[0].Name == "--topic" { // it would exclude the transactions' other topics
		return ranges
	}
	return append(selection, ranges...)
}

// maxSelectionBytes limits the names in a selection, so that a command fits into an alert. It has
// room for the generated ID of a Streams application with a name of 50 characters.
const maxSelectionBytes = 110

// Select returns the flags with which repair covers transactions in all their partitions. It prefers
// transactional IDs, which people recognize, to producer IDs. If both are unknown or too long, it
// selects the topics, and repair then lists what still hangs elsewhere.
func Select(transactions ...Transaction) []Flag {
	var ids, producers, topics []string
	for _, t := range transactions {
		producer := ""
		if id, known := t.ProducerID.Get(); known {
			producer = fmt.Sprint(id)
		}
		ids = append(ids, t.TransactionalID)
		producers = append(producers, producer)
		topics = append(topics, t.Topic)
	}
	for _, flags := range [][]Flag{repeated("--transactional-id", ids), repeated("--producer-id", producers)} {
		if usable(flags) {
			return flags
		}
	}
	return repeated("--topic", topics)
}

// usable reports whether a selection is complete and short, and survives a notification. Message
// formats alter characters such as "<".
func usable(selection []Flag) bool {
	size := 0
	for _, f := range selection {
		if quote.Shell(f.Value) != f.Value {
			return false
		}
		size += len(f.Name) + len(f.Value)
	}
	return size <= maxSelectionBytes
}

// repeated returns a flag for each distinct value.
func repeated(name string, values []string) (flags []Flag) {
	for _, value := range slices.Compact(slices.Sorted(slices.Values(values))) {
		flags = append(flags, Flag{name, value})
	}
	return flags
}
