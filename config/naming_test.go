package config

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"
)

// The built-in patterns extract the application name from the IDs that clients
// generate.
func TestApplications(t *testing.T) {
	all, err := parseApplications(defaultPatterns)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ reason, id, want string }{
		{"a Job's pod", "export2-bcj7c", "export2"},
		{"a Job's pod with a suffix of letters", "export-bcjxc", "export"},
		{"a CronJob's pod", "nightly-29971440-x7k2p", "nightly"},
		{"an indexed Job's pod, with a number", "import-3-x7k2p-0", "import"},
		{"a Streams application, at each start another id", "fraud-check-9b2c7b36-9f0e-4b2f-8c61-6f1d1b0a9f7e-3", "fraud-check"},
		{"Streams with a producer for each task", "fraud-check-2_17", "fraud-check"},
		{"Flink's sink: subtask and checkpoint", "orders-sink-3-1842", "orders-sink"},
		{"Flink before that sink", "Source: Custom Source -> Sink: Unnamed-7df19f87deec5680128845fd9a6ca18d-1", "Source: Custom Source -> Sink: Unnamed"},
		{"the leader of a Connect cluster", "connect-cluster-etl", "connect-cluster-etl"},
		{"a task of a source connector", "etl-jdbc-orders-12", "etl-jdbc-orders"},
		{"Spring with a prefix that ends in a UUID", "billing-9b2c7b36-9f0e-4b2f-8c61-6f1d1b0a9f7e0", "billing"},
		{"the same with a UUID that ends in digits", "billing.9B2C7B36-9F0E-4B2F-8C61-61111111111112", "billing"},
		{"only a UUID", "0ac046d6-10a5-4ca0-bf95-1a9235549f17", OtherApplication},
		{"only a UUID, which ends like Flink's counters", "0ac046d6-10a5-4ca0-9095-109235549017", OtherApplication},
		{"Flink with a UUID as its prefix", "0ac046d6-10a5-4ca0-bf95-1a9235549f17-0-17", "0ac046d6-10a5-4ca0-bf95-1a9235549f17"},
		{"Flink with a UUID in its prefix", "sink-9b2c7b36-9f0e-4b2f-8c61-6f1d1b0a9f7e-0-17", "sink"},
		{"a connector whose name ends in a number", "connect-cluster-shard-1-0", "connect-cluster-shard-1"},
		{"Spring with a number", "tx-0", "tx"},
		{"Spring with a number and nothing before it", "billing7", "billing"},
		{"Spring with a producer for each partition", "tx.billing.orders.11", "tx.billing.orders"},
		{"a pod of a StatefulSet", "payments-2", "payments"},
		{"a pod of a Deployment", "payments-7d4b9c6f5d-x2k8z", "payments"},
		{"a pod of a Deployment, and a producer in it", "payments-7d4b9c6f5d-x2k8z-4", "payments"},
		{"a Docker host name", "billing-3fa9c07be412", "billing"},
		{"a Docker host name that ends in a letter", "billing-3fa9c07be41d", "billing"},
		{"a Docker host name, and a producer on it", "billing-tx-3fa9c07be41d-2", "billing-tx"},
		{"a shortened UUID", "billing_9b2c7b3e", "billing"},
		{"a word of hexadecimal letters", "news-facade-2", "news-facade"},
		{"two subtasks of SeaTunnel", "SeaTunnel0123-5", "SeaTunnel"},
		{"a ULID", "sink-01J9ZQ4K7XW3M8T2RVB6NCDEFG", "sink"},
		{"a ULID in lower case, and counters", "order-sink.01j9zq4k7xw3m8t2rvb6ncde77-0-17", "order-sink"},
		{"only a ULID", "01J9ZQ4K7XW3M8T2RVB6NCDE77", OtherApplication},
		{"a NanoID", "sink-V1StGXR8_Z5jdHi6B-myT", "sink"},
		{"a NanoID with a separator near its start, and a counter", "order-sink_V-StGXR8_Z5jdHi6Bxmy7-3", "order-sink"},
		{"only a NanoID", "V1StGXR8_Z5jdHi6B-my7", OtherApplication},
		{"a UUID and a counter", "0ac046d6-10a5-4ca0-bf95-1a9235549f17-0", OtherApplication},
		{"a ULID and a counter", "01J9ZQ4K7XW3M8T2RVB6NCDEFG-0", OtherApplication},
		{"a NanoID and a counter", "V1StGXR8_Z5jdHi6B-myT-12", OtherApplication},
		{"Flink with a ULID as its prefix", "01J9ZQ4K7XW3M8T2RVB6NCDEFG-0-17", "01J9ZQ4K7XW3M8T2RVB6NCDEFG"},
		{"a name and counters, as long as a NanoID", "prod-MySQL2Kafka-0-44", "prod-MySQL2Kafka"},
		{"the same after a prefix", "prod-Kafka2MySQLJob-0-1000", "prod-Kafka2MySQLJob"},
		{"abbreviations, as long as a NanoID", "prod-KafkaToMySQLSyncJobV2-0", "prod-KafkaToMySQLSyncJobV2"},
		{"a name and a host name, as long as a NanoID", "Payments-3fa9c07be412", "Payments"},
		{"a name and a time, as long as a NanoID", "eu-OrderTx-1798765498765", "eu-OrderTx"},
		{"a plain name", "nightly-report", "nightly-report"},
		{"nothing but a number", "42", OtherApplication},
		{"empty", "", OtherApplication},
		{"a name that no pattern matches", "7f3a-x", OtherApplication},
	} {
		if got := all.Of(c.id); got != c.want {
			t.Errorf("%s: %q is of %q, want %q", c.reason, c.id, got, c.want)
		}
	}
}

func TestOrdinaryNamesAreNoNanoIDs(t *testing.T) {
	for _, name := range []string{
		"PaymentServiceEuWest1", "Orders-To-S3-Sink_EU1", "EU-DC1-K8s-PRD-Tx-01a", "S3ToKafkaV2EuWest1Job", "B2BInvoiceXmlToS3Sync",
		"db2ToS3EtlJobUsEast1a", "KafkaToJdbcSyncJobV12", "QuizJobExportWorkerV2", "customer-notification", "CUSTOMER_NOTIFICATION",
	} {
		for _, want := range []string{name, "team-" + name} {
			if got := defaultApplications().Of(want + "-0-17"); len(name) != nanoIDLength || got != want {
				t.Errorf("%s-0-17 is of %q", want, got)
			}
		}
		if isNanoID(name) {
			t.Errorf("%s counts as a NanoID", name)
		}
	}
}

func TestNamesOfAbbreviationsKeepTheirNameWithEveryCounter(t *testing.T) {
	words := strings.Fields("Kafka MySQL MySql PgSQL S3 To 2 CDC Cdc ETL Job Sync V2 V10 K8s EU DWH JDBC Sink Order Tx GCS BQ Hive Flink XML Json Raw DB2 Export")
	const count, mostRenamed = 20_000, 10
	chance := rand.New(rand.NewPCG(1, 2))
	var renamed []string
	for range count {
		name := "prod-"
		for range 3 + chance.IntN(5) {
			name += words[chance.IntN(len(words))]
		}
		first := defaultApplications().Of(name + "-0-1")
		if first != name {
			renamed = append(renamed, name)
		}
		for _, counters := range []string{"-0-44", "-7-987", "-15-45678"} {
			if got := defaultApplications().Of(name + counters); got != first {
				t.Fatalf("%s is of %q, but began as %q", name+counters, got, first)
			}
		}
	}
	if len(renamed) > mostRenamed {
		t.Errorf("%d of %d are renamed: %v", len(renamed), count, renamed)
	}
}

func BenchmarkApplicationOfAnID(b *testing.B) {
	for framework, id := range map[string]string{"streams": "fraud-check-9b2c7b36-9f0e-4b2f-8c61-6f1d1b0a9f7e-3", "flink": "orders-enrichment-sink-3-1842"} {
		b.Run(framework, func(b *testing.B) {
			for b.Loop() {
				defaultApplications().Of(id)
			}
		})
	}
}

func TestMostNanoIDsAreRecognized(t *testing.T) {
	const alphabet, count = "useandom-26T198340PX75pxJACKVERYMINDBUSHWOLF_GQZbfghjklqvwyzrict", 2000
	chance, missed := rand.New(rand.NewPCG(1, 2)), 0
	for range count {
		id := []byte("sink-")
		for range nanoIDLength {
			id = append(id, alphabet[chance.IntN(len(alphabet))])
		}
		if defaultApplications().Of(string(id)) != "sink" {
			missed++
		}
	}
	t.Logf("%d of %d are missed", missed, count)
	if missed > count*10/100 {
		t.Errorf("%d of %d are missed", missed, count)
	}
}

// The upgrade step gives this example.
func TestANameThatLooksLikeANanoIDStaysWithoutThatPattern(t *testing.T) {
	without, err := parseApplications(slices.DeleteFunc(slices.Clone(defaultPatterns), func(p string) bool { return p == nanoID }))
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"prod-FxQtyToBQv2PnLGwJpKpi", "FxQtyToBQv2PnLGwJpKpi"} {
		if with, got := defaultApplications().Of(name+"-0"), without.Of(name+"-0"); with == name || got != name {
			t.Errorf("%s is of %q with the pattern, and of %q without", name, with, got)
		}
	}
}

// The first matching pattern wins. A custom pattern can precede the built-in
// ones.
func TestOwnPatterns(t *testing.T) {
	a, err := parseApplications([]string{`team-(\w+)-.*`, "spring"})
	if err != nil {
		t.Fatal(err)
	}
	for id, want := range map[string]string{"team-red-7": "red", "x-7": "x", "x": OtherApplication} {
		if got := a.Of(id); got != want {
			t.Errorf("%q is of %q, want %q", id, got, want)
		}
	}
}

func TestADeclaredDurationAppliesUnderEveryReleasedName(t *testing.T) {
	for _, c := range []struct {
		id, entries string
		want        time.Duration
	}{
		{"ledger-3fa85f64-1", "ledger-3fa85f64 8m", 8 * time.Minute},
		{"ledger-3fa85f64-1", "ledger 8m", 8 * time.Minute},
		{"ledger-3fa85f64-1", "ledger-3fa85f64 8m,.* 1m", 8 * time.Minute},
		{"ledger-3fa85f64-1", "ledger 8m,.* 1m", 8 * time.Minute},
		{"ledger-0badcafe-1", "ledger-3fa85f64 8m", 0},
		{"billing-3fa9c07be41d", "other 8m", 8 * time.Minute},
		{"billing-3fa9c07be41d", "other 1m,billing 8m", 8 * time.Minute},
		{"01J9ZQ4K7XW3M8T2RVB6NCDEFG-0", "01J9ZQ4K7XW3M8T2RVB6NCDEFG 8m", 8 * time.Minute},
		{"SeaTunnel0123-5", `SeaTunnel\d+ 8m`, 8 * time.Minute},
		{"sink-V1StGXR8_Z5jdHi6B-myT-3", "sink-.* 8m", 8 * time.Minute},
		{"s3-export", "other 8m", 8 * time.Minute},
	} {
		var entries []Cadence
		for text := range strings.SplitSeq(c.entries, ",") {
			entry, err := parseCadence(text)
			if err != nil {
				t.Fatal(err)
			}
			entries = append(entries, entry)
		}
		if got := (Transactions{Applications: defaultApplications(), Durations: Cadences{Declare(entries...)}}).listedDuration(c.id); got != c.want {
			t.Errorf("%s with %q: %v, want %v", c.id, c.entries, got, c.want)
		}
	}
}
