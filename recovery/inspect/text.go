package inspect

import (
	"cmp"
	"fmt"
	"strings"
	"text/tabwriter"
	"time"
)

// Text renders the listing as a table, followed by any records and a summary.
func (l *Listing) Text() string {
	var out strings.Builder
	fmt.Fprintf(&out, "%s-%d on broker %d: log start %d, LSO %d, high watermark %d\n\n", l.Topic, l.Partition, l.Leader, l.LogStart, l.LastStable, l.HighWatermark)
	s := l.Summary
	if s.UnreadableShare == nil {
		return out.String() + "The range is empty.\n"
	}
	l.writeTable(&out)
	l.writeRecords(&out)
	fmt.Fprintf(&out, "\nOffsets %d to %d: readable %d, open %d, unknown %d, aborted %d, markers %d, compacted %d\n",
		l.From, l.Next-1, s.Readable, s.Open, s.Unknown, s.Aborted, s.Markers, s.Compacted)
	if s.Filtered > 0 {
		fmt.Fprintf(&out, "%d belong to other producers.\n", s.Filtered)
	} else {
		fmt.Fprintf(&out, "%.1f%% carry no readable record (aborted, markers, compacted).\n", *s.UnreadableShare*100)
	}
	if l.Truncated {
		fmt.Fprintf(&out, "The listing reached its limit. Continue with --from %d.\n", l.Next)
	}
	return out.String()
}

func (l *Listing) writeTable(out *strings.Builder) {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "OFFSETS\tTYPE\tCOUNT\tPRODUCER\tEPOCH\tSEQUENCE\tTIMESTAMP\tSTATUS")
	for _, b := range l.Batches {
		offsets, kind, status := fmt.Sprint(b.BaseOffset), "data", string(b.Status)
		if b.LastOffset > b.BaseOffset {
			offsets += fmt.Sprint("-", b.LastOffset)
		}
		if b.Control {
			kind = cmp.Or(string(b.Marker), "control")
		}
		if b.folded > 0 {
			kind = fmt.Sprintf("%d batches", b.folded+1)
		}
		if b.BaseOffset <= l.LastStable && l.LastStable <= b.LastOffset {
			status += "  <- LSO"
		}
		fmt.Fprintf(table, "%s\t%s\t%d\t%s\t%s\t%s\t%s\t%s\n", offsets, kind, b.Count, orDash(b.ProducerID), orDash(b.ProducerEpoch),
			orDash(b.BaseSequence), time.UnixMilli(b.TimestampMs).UTC().Format(time.RFC3339), status)
	}
	_ = table.Flush() // a strings.Builder cannot fail
}

func (l *Listing) writeRecords(out *strings.Builder) {
	separator := "\n"
	for _, b := range l.Batches {
		for _, r := range b.Records {
			fmt.Fprintf(out, "%soffset %d: key=%s value=%s", separator, r.Offset, quote(r.Key), quote(r.Value))
			for _, h := range r.Headers {
				fmt.Fprintf(out, " header %q=%s", h.Key, quote(h.Value))
			}
			out.WriteString("\n")
			separator = ""
		}
	}
}

func orDash[T int16 | int32 | int64](n *T) string {
	if n == nil {
		return "-"
	}
	return fmt.Sprint(*n)
}

func quote(b []byte) string {
	if b == nil {
		return "null"
	}
	return fmt.Sprintf("%q", b)
}
