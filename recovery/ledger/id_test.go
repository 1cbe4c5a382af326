package ledger

import (
	"math/rand/v2"
	"reflect"
	"testing"
)

func TestManifestMapsEachSequenceToItsOriginal(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 0))
	for range 30 {
		var b Builder
		added := make(map[Digest][]int64)
		for partition := range Digest(1 + random.IntN(200)) {
			offset := random.Int64N(1 << 40)
			for range 1 + random.IntN(400) {
				offset += 1 + random.Int64N(3)/2*random.Int64N(500)
				if b.Add(DigestOf("source"), DigestOf("destination")-partition, offset) {
					added[DigestOf("destination")-partition] = append(added[DigestOf("destination")-partition], offset)
				} else {
					break
				}
			}
		}
		id := b.ID()
		m, ok := parseManifest(id)
		if !ok || len(id) > 4096 || len(m) != len(added) || id == b.ID() {
			t.Fatalf("%d of %d partitions in an ID of %d characters", len(m), len(added), len(id))
		}
		for destination, offsets := range added {
			for sequence, want := range offsets {
				if got, listed := m.In(destination).Original(int64(sequence)); !listed || got != want {
					t.Fatalf("sequence %d has the original %d, want %d", sequence, got, want)
				}
			}
			if _, listed := m.In(destination).Original(int64(len(offsets))); listed {
				t.Fatal("a sequence after the last copy has an original")
			}
		}
	}
}

// Coordinators keep these IDs across an upgrade.
func TestIDsKeepTheirMeaning(t *testing.T) {
	l := &Ledger{Producers: make(map[int64]Entry)}
	l.Add(1, "lso-exporter-restore-copy-AQIDAgoCBwA")
	l.Add(2, "lso-exporter-restore-rewrite-AQIDBAUBBAk")
	l.Add(3, "lso-exporter-restore-0123456789abcdef")
	l.Add(4, "billing")
	if c := l.Producers[1].Manifest.In(3); c == nil || c.Source != 2 || !reflect.DeepEqual(c.Originals, Spans{{10, 12}, {20, 20}}) {
		t.Errorf("the manifest has %+v", c)
	}
	want := Intent{Partition: 1, TransactionalID: 2, ProducerID: 3, StartOffset: 4, Count: 5, Committed: Spans{{4, 13}}}
	want.ID = want.Encode()
	if !reflect.DeepEqual(l.Intents, []Intent{want}) {
		t.Errorf("the intents are %+v", l.Intents)
	}
	for producer, kind := range map[int64]Kind{1: Restore, 3: EarlierRestore, 4: Application, 5: Unlisted} {
		if got := l.Producers[producer].Kind; got != kind {
			t.Errorf("producer %d has the kind %d, want %d", producer, got, kind)
		}
	}
}

func FuzzManifest(f *testing.F) {
	f.Add("AQIDAgoCBwA")
	f.Add("AQID_________38")
	f.Fuzz(func(t *testing.T, text string) {
		m, ok := parseManifest(manifestPrefix + text)
		for _, c := range m {
			if offset, listed := c.Original(0); ok && listed && !c.Originals.Contains(offset) {
				t.Errorf("%d is outside %v", offset, c.Originals)
			}
		}
	})
}
