package monitor

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"reflect"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"

	"github.com/lso-exporter/lso-exporter/diagnose"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

var someExporter = &url.URL{Scheme: "http", Host: "exporter"}

// responses is a transport that returns each of its responses once.
type responses []http.Response

func (list *responses) RoundTrip(request *http.Request) (*http.Response, error) {
	if len(*list) == 0 {
		return nil, errors.New("no more responses")
	}
	next := (*list)[0]
	*list, next.Request = (*list)[1:], request
	return &next, nil
}

func clientOf(list ...http.Response) *http.Client {
	return &http.Client{Transport: (*responses)(&list)}
}

// streamed is a successful response that does not state its length.
func streamed(body io.Reader) http.Response {
	return http.Response{StatusCode: http.StatusOK, ContentLength: -1, Body: io.NopCloser(body)}
}

// endless repeats a text.
type endless struct {
	text string
	sent int
}

func (e *endless) Read(p []byte) (int, error) {
	n := copy(p, e.text[e.sent%len(e.text):])
	e.sent += n
	return n, nil
}

func askForReport(t *testing.T, client *http.Client) (*diagnose.Report, error) {
	return AskExporter(t.Context(), client, someExporter, "", diagnose.Selection{}, func(string) {})
}

func TestEndlessResponseIsRefusedEarly(t *testing.T) {
	const limit = 1 << 20
	const noReport, tooLarge, list = "is no report of lso-exporter", "too large for the limit of 1 MiB", `{"format":1,"conditions":[`
	for name, c := range map[string]struct{ start, repeated, want string }{
		"a log":         {"", "INFO a line\n", noReport},
		"small entries": {list, `{"group":"a"},`, tooLarge},
		"large entries": {list, `{"group":"` + strings.Repeat("a", 100_000) + `"},`, tooLarge},
		"invalid text":  {list, `{"group":"` + strings.Repeat("\xff", 100_000) + `"},`, tooLarge},
		"one string":    {`{"summary":"`, "aaaaaaaa", tooLarge},
		"blanks":        {"", strings.Repeat(" ", 32<<10), tooLarge},
	} {
		body := endless{text: c.repeated}
		client := clientOf(streamed(io.MultiReader(strings.NewReader(c.start), &body)))
		err := getReport(t.Context(), client, someExporter, "", "/api/report", intoJSON(new(diagnose.Report), limit), nil)
		if !strings.Contains(fmt.Sprint(err), c.want) || body.sent > limit {
			t.Errorf("%s: %v after %d bytes", name, err, body.sent)
		}
	}
}

func TestResponseMayFillTheLimit(t *testing.T) {
	const document = `{"format":1}`
	for limit, fits := range map[int64]bool{int64(len(document)): true, int64(len(document)) - 1: false} {
		for _, stated := range []int64{-1, int64(len(document))} {
			response := streamed(strings.NewReader(document))
			response.ContentLength = stated
			if err := intoJSON(new(diagnose.Report), limit)(&response); (err == nil) != fits || !fits && !strings.Contains(err.Error(), "too large") {
				t.Errorf("limit %d, stated length %d: got %v", limit, stated, err)
			}
		}
	}
}

func TestOddButValidReportIsRead(t *testing.T) {
	for members, want := range map[string]string{
		`"summary":"a` + "\xff" + `"}`:  "a\ufffd",
		`"summary":"a","summary":"b"}`:  "b",
		`"summary":"a","SUMMARY":"b"}`:  "a",
		`"summary":"a"} and other text`: "a",
	} {
		report, err := askForReport(t, clientOf(streamed(strings.NewReader(`{"format":1,"conditions":[],`+members))))
		if err != nil || report.Summary != want {
			t.Errorf("%s: got %+v and %v", members, report, err)
		}
	}
}

func TestErrorDoesNotQuoteTheResponse(t *testing.T) {
	for _, body := range []string{"", "secret", `{"secret":`, `{"format":"secret"}`, `{"at":"secret"}`, `["secret"]`} {
		if _, err := askForReport(t, clientOf(streamed(strings.NewReader(body)))); fmt.Sprint(err) != noReport(someExporter).Error() {
			t.Errorf("%s: got %v", body, err)
		}
	}
}

func TestBrokenConnectionIsNotCalledAWrongAddress(t *testing.T) {
	body := io.MultiReader(strings.NewReader(`{"format":1,`), iotest.ErrReader(io.ErrUnexpectedEOF))
	if _, err := askForReport(t, clientOf(streamed(body))); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("got %v", err)
	}
}

func TestEndlessLogIsRefusedEarly(t *testing.T) {
	for _, line := range []string{"INFO a line\n", `{"level":"info"}` + "\n"} {
		body, kept := endless{text: line}, proof.Set{}
		if _, err := askForReport(t, clientOf(streamed(&body))); !strings.Contains(fmt.Sprint(err), "is no report of lso-exporter") || body.sent > 1<<20 {
			t.Fatalf("report: %v after %d bytes of %q", err, body.sent, line)
		}
		body.sent = 0
		if _, err := AskForSetup(t.Context(), clientOf(streamed(&body)), someExporter, ""); err == nil || body.sent > 1<<20 {
			t.Fatalf("setup: %v after %d bytes of %q", err, body.sent, line)
		}
		body.sent = 0
		if err := FetchProofs(t.Context(), clientOf(streamed(&body)), someExporter, "", &kept); err != nil || len(kept.Rejected) == 0 || body.sent > 1<<20 {
			t.Errorf("proof: %v and %v after %d bytes of %q", err, kept.Rejected, body.sent, line)
		}
	}
}

func TestBrokenConnectionMakesProofUnreachable(t *testing.T) {
	if err := FetchProofs(t.Context(), clientOf(streamed(iotest.ErrReader(io.ErrUnexpectedEOF))), someExporter, "", &proof.Set{}); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("got %v", err)
	}
}

func TestReportWithNullsIsRefused(t *testing.T) {
	malformed := []string{`"transactions":[{"verdict":"hanging","partitions":null}]`}
	for field := range reflect.TypeFor[diagnose.Report]().Fields() {
		if field.IsExported() && field.Type.Kind() == reflect.Slice && field.Type.Elem().Kind() == reflect.Struct {
			name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
			malformed = append(malformed, `"`+name+`":[null]`, `"`+name+`":[{}]`)
		}
	}
	for _, lists := range malformed {
		body := strings.NewReader(`{"format":1,"status":"held_back","conditions":[],` + lists + "}")
		if _, err := askForReport(t, clientOf(streamed(body))); !strings.Contains(fmt.Sprint(err), "is no report of lso-exporter") {
			t.Errorf("%s: got %v", lists, err)
		}
	}
}

func TestReportIsReadCompletely(t *testing.T) {
	document, err := os.ReadFile("../diagnose/testdata/report.json")
	var want diagnose.Report
	if err := errors.Join(err, json.Unmarshal(document, &want)); err != nil {
		t.Fatal(err)
	}
	ofLaterRelease := bytes.Replace(document, []byte("{"), []byte(`{"new":[{"field":null}],`), -1)
	if got, err := askForReport(t, clientOf(streamed(bytes.NewReader(ofLaterRelease)))); !reflect.DeepEqual(got, &want) {
		t.Errorf("got %+v and %v", got, err)
	}
}

func TestLargeReportIsRead(t *testing.T) {
	const entries = 70
	entry := `{"group":"` + strings.Repeat("a", 1<<20) + `"},`
	const start, end = `{"format":1,"conditions":[`, `{"group":"last"}]}`
	size := int64(entries * len(entry))
	response := streamed(io.MultiReader(strings.NewReader(start), io.LimitReader(&endless{text: entry}, size), strings.NewReader(end)))
	if report, err := askForReport(t, clientOf(response)); err != nil || len(report.Conditions) != entries+1 {
		t.Errorf("got %v", err)
	}
}

func TestResponseThatStatesTooGreatALengthIsNotRead(t *testing.T) {
	body := endless{text: " "}
	response := streamed(&body)
	response.ContentLength = largestResponse + 1
	if _, err := askForReport(t, clientOf(response)); !strings.Contains(fmt.Sprint(err), "too large") || body.sent > 0 {
		t.Errorf("%v after %d bytes", err, body.sent)
	}
}

func TestAlertWithoutItsTimeCanBePrinted(t *testing.T) {
	body := `{"format":1,"conditions":[],"alerts":[{"alert":"KafkaGroupStopped","state":"pending","due_in_seconds":null}]}`
	report, err := askForReport(t, clientOf(streamed(strings.NewReader(body))))
	if err != nil {
		t.Fatal(err)
	}
	var text strings.Builder
	if err := report.Text(&text, false); err != nil || !strings.Contains(text.String(), "not due yet") {
		t.Errorf("got %v and:\n%s", err, text.String())
	}
}

func TestBusyExporterIsAskedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		notReady := http.Response{StatusCode: http.StatusServiceUnavailable, Body: http.NoBody}
		busy := notReady
		busy.Header = http.Header{"Retry-After": {"2"}}
		report := func() http.Response { return streamed(strings.NewReader(`{"format":1,"conditions":[]}`)) }
		if _, err := askForReport(t, clientOf(busy, busy, report())); err != nil {
			t.Errorf("briefly busy: %v", err)
		}
		for name, client := range map[string]*http.Client{"always busy": clientOf(busy, busy, busy, busy, busy, report()), "not ready": clientOf(notReady, report())} {
			if _, err := askForReport(t, client); !strings.Contains(fmt.Sprint(err), "status 503") {
				t.Errorf("%s: %v", name, err)
			}
		}
	})
}
