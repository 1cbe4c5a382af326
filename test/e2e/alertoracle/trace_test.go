package alertoracle

import (
	"os"
	"strconv"
	"strings"
	"time"
)

// replay repeats what a real client did, on a topic and in a group of the trace's name. Package
// frameworks records the traces, and describes their format.
func (w *world) replay(name string) {
	content, err := os.ReadFile("testdata/traces/" + name + ".trace")
	if err != nil {
		w.t.Fatal(err)
	}
	var g *group
	for line := range strings.Lines(string(content)) {
		var numbers []int64
		for field := range strings.FieldsSeq(line) {
			n, err := strconv.ParseInt(field, 10, 64)
			if err != nil {
				w.t.Fatalf("%s: %v", name, err)
			}
			numbers = append(numbers, n)
		}
		second, members, offsets := numbers[0], numbers[1], numbers[2:]
		if g == nil {
			g = w.topic(name, len(offsets)/2).group()
		}
		w.once(time.Duration(second)*time.Second, func() {
			g.attend(members > 0)
			for p := range g.at {
				committed, end := offsets[2*p], offsets[2*p+1]
				g.input.writeTo(p, int(end-g.input.end[p]))
				if committed >= 0 {
					g.seek(p, committed)
				}
			}
		})
	}
}
