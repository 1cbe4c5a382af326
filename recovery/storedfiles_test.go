package recovery_test

import (
	"encoding/base64"
	"fmt"
	"os"
	"regexp"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lso-exporter/lso-exporter/recovery/proof"
	"github.com/lso-exporter/lso-exporter/test/harness"
)

// The release 33b05fb7 wrote testdata/backup-v2.jsonl for these transactions.
func TestRestoreOpensAVersion2Backup(t *testing.T) {
	content, err := os.ReadFile("testdata/backup-v2.jsonl")
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewFragile(t, "")
		s.Must(err)
		s.Create("orders", harness.Fragile)
		s.Create("payments", harness.Fragile)
		s.Create("copies", harness.Fragile)
		writer := s.Writer("app")
		keyed := &kgo.Record{Topic: "orders", Key: []byte{0, 0xff}, Value: []byte("b"), Headers: []kgo.RecordHeader{{Key: "trace", Value: []byte("1")}}}
		s.LeaveOpen(writer, kgo.TryCommit, harness.Record("orders", 0, "a"), keyed, harness.Record("payments", 0, "p"))
		s.LeaveOpen(writer, kgo.TryAbort, harness.Record("orders", 0, "aborted"))
		producer := abortByHand(s, "orders")
		abortByHand(s, "payments")

		s.Must(os.WriteFile("foreign.jsonl", content, 0o600))
		s.Command(0, "restore --backup foreign.jsonl --source-topic orders --topic copies --execute", "Records restored: 2")
		mustShow(s, "copies", 0, "a", "b")
		if got := visible(s, "copies", 0)[1]; string(got.Key) != string(keyed.Key) || len(got.Headers) == 0 || got.Headers[0].Key != "trace" {
			t.Errorf("the copy has key %q and headers %q", got.Key, got.Headers)
		}

		// The simulator draws the identities that the file refers to.
		meta, err := s.Admin.Metadata(t.Context())
		s.Must(err)
		local := regexp.MustCompile(`"cluster_id":"[^"]*"`).ReplaceAll(content, fmt.Appendf(nil, `"cluster_id":%q`, meta.Cluster))
		local = regexp.MustCompile(`"producer_id":\d+`).ReplaceAll(local, fmt.Appendf(nil, `"producer_id":%d`, producer))
		s.Must(os.WriteFile("saved.jsonl", local, 0o600))
		s.Command(0, "restore --backup saved.jsonl --execute", "Records restored: 3")
		mustShow(s, "orders", 0, "a", "b")
		mustShow(s, "payments", 0, "p")
	})
}

// newReleasedHang leaves the transactions open for which the release 5241a526 wrote
// testdata/backup-v3.jsonl and testdata/proof-v1.json.
func newReleasedHang(t *testing.T) *harness.Site {
	s := harness.NewOrders(t)
	writer := s.Writer("app")
	binary := &kgo.Record{Topic: "orders", Key: []byte{0, 0xff}, Value: []byte("b"), Headers: []kgo.RecordHeader{{Key: "id\xff", Value: []byte("1")}}}
	s.LeaveOpen(writer, kgo.TryCommit, harness.Record("orders", 0, "a"), binary, &kgo.Record{Topic: "orders", Key: []byte("deleted")})
	s.LeaveOpen(writer, kgo.TryAbort, harness.Record("orders", 0, "aborted"))
	return s
}

// identities returns the IDs that the simulator has drawn for the cluster, "orders" and "app".
func identities(s *harness.Site) (cluster, topic string, producer int64) {
	meta, err := s.Admin.Metadata(s.T.Context(), "orders")
	s.Must(err)
	listed, err := s.Admin.ListTransactions(s.T.Context(), nil, nil)
	s.Must(err)
	id := meta.Topics["orders"].ID
	return meta.Cluster, base64.RawURLEncoding.EncodeToString(id[:]), listed["app"].ProducerID
}

func TestRestoreOpensAVersion3Backup(t *testing.T) {
	content, err := os.ReadFile("testdata/backup-v3.jsonl")
	harness.InDirectory(t, func(t *testing.T) {
		s := newReleasedHang(t)
		s.Must(err)
		abortByHand(s, "orders")
		cluster, topic, producer := identities(s)
		identity := fmt.Appendf(nil, `"version":3,"cluster_id":%q,"topic":"orders","topic_id":%q,"partition":0,"partition_count":1,"transactional_id":"app","producer_id":%d`, cluster, topic, producer)
		s.Must(os.WriteFile("saved.jsonl", regexp.MustCompile(`"version":3,.*?"producer_id":\d+`).ReplaceAll(content, identity), 0o600))
		s.Command(0, restoreAll, "Records restored: 3", "Skipped 1: the transaction was aborted")
		mustShow(s, "orders", 0, "a", "b", "")
		got := visible(s, "orders", 0)
		if string(got[1].Key) != "\x00\xff" || got[1].Headers[0].Key != "id\xff" || got[2].Value != nil {
			t.Errorf("the copies are %+v and %+v", got[1], got[2])
		}
	})
}

func TestRepairDecidesFromAVersion1Proof(t *testing.T) {
	content, err := os.ReadFile("testdata/proof-v1.json")
	harness.InDirectory(t, func(t *testing.T) {
		s := newReleasedHang(t)
		s.Must(err)
		p, err := proof.Decode(content)
		s.Must(err)
		p.ClusterID, p.TopicID, p.ProducerID = identities(s)
		local, err := p.Encode()
		s.Must(err)
		s.Must(os.WriteFile("proof.json", local, 0o600))
		compactStateLog(s)
		s.Command(0, "repair --all", "Outcome: unknown")
		s.Command(0, repairAll+" --proof proof.json", "Outcome: merged", "produced again: 3")
		mustShow(s, "orders", 0, "a", "b", "")
	})
}

// The release 8133b021 wrote testdata/backup-v4.jsonl for the transactions of newReleasedHang. Its
// checksums cover the cluster's ID, so the test restores the unchanged file into another topic.
func TestRestoreOpensAVersion4Backup(t *testing.T) {
	content, err := os.ReadFile("testdata/backup-v4.jsonl")
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewFragile(t, "")
		s.Must(err)
		s.Create("copies", harness.Fragile)
		s.Must(os.WriteFile("saved.jsonl", content, 0o600))
		s.Command(0, restoreAll+" --source-topic orders --topic copies", "Records restored: 3", "Skipped 1: the transaction was aborted")
		mustShow(s, "copies", 0, "a", "b", "")
	})
}

// The release 8133b021 wrote testdata/proof-v2.json for a committed transaction with an offset commit.
func TestRepairDecidesFromAVersion2Proof(t *testing.T) {
	content, err := os.ReadFile("testdata/proof-v2.json")
	harness.InDirectory(t, func(t *testing.T) {
		s := harness.NewOrders(t)
		s.Must(err)
		writer := s.Writer("app")
		processInput(s, writer, 1)
		s.EndOffline(writer, kgo.TryCommit)
		p, err := proof.Decode(content)
		s.Must(err)
		if len(p.OpenOffsets) != 1 {
			t.Errorf("the proof has the offset commits %+v, want one", p.OpenOffsets)
		}
		p.ClusterID, p.TopicID, p.ProducerID = identities(s)
		local, err := p.Encode()
		s.Must(err)
		s.Must(os.WriteFile("proof.json", local, 0o600))
		_, _, err = s.Writer("app").ProducerID(t.Context()) // a new session replaces the coordinator's state
		s.Must(err)
		compactStateLog(s)
		s.Command(0, "repair --topic orders", "Outcome: unknown")
		s.Command(0, "repair --topic orders --proof proof.json", "Outcome: committed")
	})
}

// The release afaebad wrote testdata/backup-v1.jsonl when it aborted the committed
// records of this scenario.
func TestRestoreChecksAVersion1BackupAgain(t *testing.T) {
	content, err := os.ReadFile("testdata/backup-v1.jsonl")
	harness.InDirectory(t, func(t *testing.T) {
		const topic = "failed-abort-then-commit-t1"
		s := play(t, "failed-abort-then-commit")
		s.Must(err)
		producer := abortByHand(s, topic)
		s.Configure(topic, "message.timestamp.after.max.ms", "9223372036854775807") // the test clock is in 2000
		s.Must(os.WriteFile("foreign.jsonl", content, 0o600))
		s.Command(0, "restore --backup foreign.jsonl --topic "+topic, "Skipped 3: the outcome is unknown", "whose outcome can be wrong")

		// The simulator draws the identities that the file refers to.
		meta, err := s.Admin.Metadata(t.Context())
		s.Must(err)
		listed, err := s.Admin.ListTransactions(t.Context(), []int64{producer}, nil)
		s.Must(err)
		identity := fmt.Sprintf(`"cluster_id":%q,"topic":%q,"partition":0,"transactional_id":%q,"producer_id":%d`, meta.Cluster, topic, listed.TransactionalIDs()[0], producer)
		s.Must(os.WriteFile("saved.jsonl", regexp.MustCompile(`"cluster_id".*"producer_id":\d+`).ReplaceAll(content, []byte(identity)), 0o600))
		s.Command(0, "restore --backup saved.jsonl --execute", "It says aborted; checked again, the outcome is committed", "Records restored: 3")
		mustShow(s, topic, 0, "record", "record", "record")
	})
}
