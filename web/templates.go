package web

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"embed"
	"encoding/base64"
	"fmt"
	"html/template"
	"net/http"
	"strings"
	"time"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/internal/quote"
	"github.com/lso-exporter/lso-exporter/internal/text"
	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/web/api"
)

var (
	//go:embed templates/*.html
	templateFiles embed.FS
	//go:embed templates/status.css
	statusStyle string
	//go:embed templates/freshness.js
	freshnessScript string
	//go:embed templates/copy.js
	copyScript string

	pageScript = freshnessScript + copyScript

	templates = template.Must(template.New("").Funcs(template.FuncMap{
		"style":    func() template.CSS { return template.CSS(statusStyle) },
		"script":   func() template.JS { return template.JS(pageScript) },
		"views":    func() []string { return views },
		"number":   func(n int) string { return known(&n) },
		"members":  known[int],
		"offset":   known[lag.Offset],
		"lag":      known[lag.Count],
		"seconds":  func(s float64) string { return text.Span(time.Duration(s * float64(time.Second))) },
		"count":    text.Count[int],
		"span":     text.Span,
		"name":     quote.Name,
		"clock":    func(t time.Time) string { return t.UTC().Format("2006-01-02 15:04:05 MST") },
		"served":   servedAddress,
		"title":    diagnose.Title,
		"words":    api.Words,
		"ending":   describeEnding,
		"verdict":  describeVerdict,
		"alertsOf": alertsOf,
		"bar":      bar,
		"lines":    func(step string) []string { return strings.Split(step, "\n") },
		"clauses":  func(headline string) []string { return strings.SplitN(headline, ": ", 2) },
	}).ParseFS(templateFiles, "templates/*.html"))

	// statusPolicy allows only the page's own style and script, by their hashes, and the manual's pictures.
	statusPolicy = fmt.Sprintf("default-src 'none'; style-src %s; script-src %s; connect-src 'self'; img-src 'self' data:; base-uri 'none'; form-action 'self'; frame-ancestors 'none'",
		hashSource(statusStyle), hashSource(pageScript))
)

// renderHTML sends a page. Names from Kafka can have any bytes, and not every place quotes them.
func renderHTML(w http.ResponseWriter, status int, name string, data any) {
	var page bytes.Buffer
	if err := templates.ExecuteTemplate(&page, name, data); err != nil {
		http.Error(w, "failed to render the response", http.StatusInternalServerError) // the error could hold a secret
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(status)
	_, _ = w.Write(bytes.ToValidUTF8(page.Bytes(), []byte("\uFFFD"))) // fails only if the client has gone
}

func hashSource(text string) string {
	hash := sha256.Sum256([]byte(text))
	return "'sha256-" + base64.StdEncoding.EncodeToString(hash[:]) + "'"
}

// known formats a number, or a dash if it is unknown.
func known[T ~int | ~int64](n *T) string {
	if n == nil {
		return "–"
	}
	return text.Number(int64(*n))
}

// segment is a part of a partition's bar, in percent of its width.
type segment struct {
	Class    string
	X, Width float64
	Offsets  int
}

// bar draws a partition from the committed offset over LSO and HWM to the log end.
// The offsets before that range take a fixed share, or they would hide the rest.
func bar(p api.Partition) []segment {
	if p.LastStable == nil || p.LogStart == nil {
		return nil
	}
	const consumed, visible = 15.0, 1.0
	at := min(max(*cmp.Or(p.Committed, p.LastStable), *p.LogStart), *p.HighWatermark)
	end := *cmp.Or(p.LogEnd, p.HighWatermark)
	scale, x := (100-consumed-3*visible)/float64(max(1, end-at)), consumed
	segments := []segment{{"consumed", 0, 100, int(at - *p.LogStart)}}
	for i, to := range []lag.Offset{*p.LastStable, *p.HighWatermark, end} {
		if to > at {
			segments = append(segments, segment{[]string{"readable", "unstable", "unreplicated"}[i], x, 100 - x, int(to - at)})
			x, at = x+visible+scale*float64(to-at), to
		}
	}
	return segments
}
