package main

import (
	"fmt"
	"os"
	"regexp"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

// The release 33b05fb7 wrote testdata/backup-v2.jsonl for these transactions.
func TestRestoreOpensAVersion2Backup(t *testing.T) {
	content, err := os.ReadFile("testdata/backup-v2.jsonl")
	inDirectory(t, func(t *testing.T) {
		s := newFragile(t, "")
		s.must(err)
		s.create("orders", fragile)
		s.create("payments", fragile)
		s.create("copies", fragile)
		writer := s.writer("app")
		keyed := &kgo.Record{Topic: "orders", Key: []byte{0, 0xff}, Value: []byte("b"), Headers: []kgo.RecordHeader{{Key: "trace", Value: []byte("1")}}}
		s.leaveOpen(writer, kgo.TryCommit, record("orders", 0, "a"), keyed, record("payments", 0, "p"))
		s.leaveOpen(writer, kgo.TryAbort, record("orders", 0, "aborted"))
		producer := s.abortByHand("orders")
		s.abortByHand("payments")

		s.must(os.WriteFile("foreign.jsonl", content, 0o600))
		s.command(0, "restore --backup foreign.jsonl --source-topic orders --topic copies --execute", "Records restored: 2")
		s.mustShow("copies", 0, "a", "b")
		if got := s.visible("copies", 0)[1]; string(got.Key) != string(keyed.Key) || len(got.Headers) == 0 || got.Headers[0].Key != "trace" {
			t.Errorf("the copy has key %q and headers %q", got.Key, got.Headers)
		}

		// The simulator draws the identities that the file refers to.
		meta, err := s.admin.Metadata(t.Context())
		s.must(err)
		local := regexp.MustCompile(`"cluster_id":"[^"]*"`).ReplaceAll(content, fmt.Appendf(nil, `"cluster_id":%q`, meta.Cluster))
		local = regexp.MustCompile(`"producer_id":\d+`).ReplaceAll(local, fmt.Appendf(nil, `"producer_id":%d`, producer))
		s.must(os.WriteFile("saved.jsonl", local, 0o600))
		s.command(0, "restore --backup saved.jsonl --execute", "Records restored: 3")
		s.mustShow("orders", 0, "a", "b")
		s.mustShow("payments", 0, "p")
	})
}
