package metrics

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lso-exporter/lso-exporter/lag"
)

// anIncident has ten topics of 20 partitions, each with a group. A transaction hangs on every partition
// of topic-8, and another on the last of topic-9. The group on topic-7 has stopped.
func anIncident() *lag.View {
	view := &lag.View{Ended: sweepEnd, Period: 10 * time.Second}
	for i := range 10 {
		topic := lag.TopicView{Name: fmt.Sprint("topic-", i)}
		read := lag.GroupTopicView{Topic: topic.Name, State: lag.StateConsuming}
		if i == 7 {
			read.State = lag.StateStopped
		}
		var members []lag.Member
		assigned := lag.TopicAssignment{Topic: topic.Name}
		for n := range int32(20) {
			members = append(members, lag.Member{ClientID: fmt.Sprint("reader-", n)})
			assigned.Partitions = append(assigned.Partitions, lag.AssignedPartition{Partition: n, Member: int(n)})
			p := lag.PartitionView{Number: n, LastStable: offset(5), HighWatermark: offset(9), Below: true}
			if i == 8 || (i == 9 && n == 19) {
				p.StalledFor = time.Hour
				p.Blocker = &lag.Blocker{Verdict: lag.Hanging, Age: time.Hour}
			}
			topic.Partitions = append(topic.Partitions, p)
			read.Partitions = append(read.Partitions, lag.GroupPartitionView{Partition: n, State: read.State, Committed: offset(3), LSOLag: count(2)})
		}
		view.Topics = append(view.Topics, topic)
		view.Groups = append(view.Groups, lag.GroupView{
			Name: fmt.Sprint("group-", i), Topics: []lag.GroupTopicView{read},
			MemberList: members, Assignment: lag.Known([]lag.TopicAssignment{assigned}),
		})
	}
	view.TransactionLog = aView().TransactionLog
	return view
}

// limitedTo returns an exposition that has seen a view twice, so that all its counters exist.
func limitedTo(limit int, options Options, view *lag.View) *Exposition {
	options.SampleLimit = limit
	e := at(0, options)
	e.Publish(judged(view))
	e.Publish(judged(view))
	return e
}

// matching counts the samples that begin with a regular expression.
func matching(page, pattern string) int {
	return len(regexp.MustCompile(`\n`+pattern).FindAllStringIndex(page, -1))
}

const anySample = `\w`

func TestSampleLimitOmitsInOrder(t *testing.T) {
	for name, c := range map[string]struct {
		options Options
		order   []string // the last is omitted first
	}{
		"standalone": {Options{KafkaExporter: true}, []string{
			`kafka_(condition_seconds|partition_blocking_transaction_info|partition_lso_stalled_seconds.* 3600|group_partition_state)`,
			`kafka_transaction_duration_seconds`,
			`kafka_(partition_high_watermark.*topic-8|group_partition_lso_lag.*topic-7)`,
			`kafka_(partition_high_watermark|group_partition_lso_lag|consumergroup_current_offset|topic_partition_replicas)\{.*topic-[0-6]`,
		}},
		"members": {Options{MemberLag: true}, []string{
			`kafka_(partition_high_watermark|group_partition_lso_lag)\{.*topic-[0-6]`,
			`kafka_group_member_`,
		}},
		"sidecar": {Options{Scoped: true}, []string{
			`kafka_(condition_seconds|group_partition_.*topic-7)`,
			`kafka_group_partition_.*topic-[0-6]`,
			`kafka_partition_high_watermark.*topic-8`,
			`kafka_partition_high_watermark.*topic-[0-7]`,
		}},
		"a wide transaction hides no other": {Options{Granularity: Compact}, []string{
			`kafka_partition_high_watermark.*topic-9`,
			`kafka_partition_high_watermark\{partition="5"`,
		}},
	} {
		full := text(t, limitedTo(0, c.options, anIncident()))
		for _, pattern := range c.order {
			if matching(full, pattern) == 0 {
				t.Fatalf("%s: no series matches %s", name, pattern)
			}
		}
		for limit := 200; limit < matching(full, anySample); limit += limit / 10 {
			page, incomplete := text(t, limitedTo(limit, c.options, anIncident())), ""
			for _, pattern := range c.order {
				kept := matching(page, pattern)
				if kept > 0 && incomplete != "" {
					t.Errorf("%s: a limit of %d keeps %s, but omits %s", name, limit, pattern, incomplete)
				}
				if kept < matching(full, pattern) {
					incomplete = pattern
				}
			}
		}
	}
}

func TestSampleLimitCountsAsPrometheusDoes(t *testing.T) {
	view, options := anIncident(), Options{Process: Process()}
	view.TransactionLog = nil // the text format lacks its native histograms
	const offsets = "kafka_(partition_high_watermark|group_partition_committed_offset)"
	options.Without = []string{txnlog}
	samples := matching(text(t, limitedTo(0, options, view)), anySample)
	if n := matching(text(t, limitedTo(samples, options, view)), offsets); n != 400 {
		t.Errorf("a limit that is just reached keeps %d offsets, want all 400", n)
	}
	if n := matching(text(t, limitedTo(samples-1, options, view)), anySample); n >= samples {
		t.Errorf("%d samples exceed a limit of %d", n, samples-1)
	}
}

func TestOmittedSeriesAreCounted(t *testing.T) {
	page := text(t, limitedTo(1, Options{}, anIncident()))
	if want := `lso_exporter_series_cut_total{metric="kafka_group_partition_lso_lag"} 400`; !strings.Contains(page, want+"\n") {
		t.Errorf("after two sweeps, the response lacks %s:\n%s", want, page)
	}
}

func TestSampleLimitIsStable(t *testing.T) {
	calm, busy := anIncident(), anIncident()
	for _, topic := range busy.Topics[:3] {
		for n := range topic.Partitions {
			topic.Partitions[n].LogStart = offset(0) // 60 series that come and go
		}
	}
	offsets := regexp.MustCompile(`\nkafka_(partition_high_watermark|group_partition_lso_lag)\{.*`)
	for limit := 1500; limit < 2200; limit += 70 {
		e := limitedTo(limit, Options{}, busy)
		e.Publish(judged(calm))
		first := offsets.FindAllString(text(t, e), -1)
		for _, view := range []*lag.View{busy, calm, busy} {
			e.Publish(judged(view))
			if got := offsets.FindAllString(text(t, e), -1); !slices.Equal(got, first) {
				t.Fatalf("limit %d: the choice changed from %d series to %d", limit, len(first), len(got))
			}
		}
	}
}

func TestOmittedSeriesReturn(t *testing.T) {
	view := anIncident()
	e := limitedTo(1000, Options{}, view)
	if n := matching(text(t, e), "kafka_partition_high_watermark.*topic-[56]"); n != 0 {
		t.Fatalf("%d healthy partitions have series during the incident", n)
	}
	e.Publish(judged(&lag.View{Ended: view.Ended, Period: view.Period, Topics: view.Topics[5:7]}))
	if n := matching(text(t, e), "kafka_partition_high_watermark"); n != 40 {
		t.Errorf("%d partitions have series, want all 40", n)
	}
}

func TestCompressedScrapeMakesRoomForNewSeries(t *testing.T) {
	const limit = 1500
	e := limitedTo(limit, Options{}, anIncident())
	for i := range 20 {
		e.Self.Request(fmt.Sprint("API", i), 1, time.Second, "")
		page := string(gunzip(t, scrape(t, e, "/metrics", "", "gzip").Body.Bytes()))
		if n := matching(page, anySample); n > limit || page != text(t, e) {
			t.Fatalf("%d samples, and %d without compression", n, matching(text(t, e), anySample))
		}
	}
}
