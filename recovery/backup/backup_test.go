package backup

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"iter"
	"math"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"

	"github.com/lso-exporter/lso-exporter/lag"
	"github.com/lso-exporter/lso-exporter/recovery/logread"
	"github.com/lso-exporter/lso-exporter/recovery/proof"
)

func records(list []Record, last error) iter.Seq2[Record, error] {
	return func(yield func(Record, error) bool) {
		for _, r := range list {
			yield(r, nil)
		}
		if last != nil {
			yield(Record{}, last)
		}
	}
}

// loaded is a transaction in memory.
type loaded struct {
	Header
	Records []Record
}

// load opens a file with some content, and requires that each record can be read again.
func load(t *testing.T, content string) ([]*loaded, error) {
	path := filepath.Join(t.TempDir(), "variant.jsonl")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	file, err := Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	var all []*loaded
	for _, saved := range file.Transactions {
		l := &loaded{Header: saved.Header}
		for r, err := range saved.Records {
			if again, againErr := saved.Reread(r.Line); err != nil || !reflect.DeepEqual(again, r) {
				t.Fatalf("%+v (%v) was read again as %+v (%v)", r, err, again, againErr)
			}
			r.Line = Line{}
			l.Records = append(l.Records, r)
		}
		all = append(all, l)
	}
	return all, nil
}

// sample writes two transactions. A third fails between them, after much output.
func sample(t testing.TB) (path string, want []*loaded) {
	path = filepath.Join(t.TempDir(), "backup.jsonl")
	w, err := Create(path)
	if err != nil {
		t.Fatal(err)
	}
	for partition := range int32(2) {
		h := Header{Version: Version, Topic: "orders", TopicID: "id", TransactionalID: "prüfung-😀", Partition: partition, PartitionCount: 2, ProducerID: 7, Offsets: proof.Offsets{OpenOffsets: []proof.OpenOffsets{{Partition: 1, StartOffset: 2, ProducerEpoch: 3}}}, Outcome: lag.OutcomeUnknown}
		list := []Record{
			{Outcome: lag.OutcomeCommitted, Record: logread.Record{Offset: 0, Key: []byte{}, Headers: []logread.Header{{Key: "h"}, {Key: "id\xff\xfe", Value: []byte{}}}}},
			{ProducerEpoch: 1, Outcome: lag.OutcomeAborted, Codec: 4, Record: logread.Record{Offset: 5, TimestampMs: -1, Value: []byte{0, 255}}},
		}
		_, err := w.Add(h, records(list, nil))
		_, failure := w.Add(h, records([]Record{{Record: logread.Record{Value: make([]byte, 1<<16)}}}, os.ErrClosed))
		if _, early := os.Stat(path); err != nil || failure == nil || early == nil {
			t.Fatal(err, failure, early)
		}
		want = append(want, &loaded{h, list})
	}
	if err := w.Commit(); err != nil {
		t.Fatal(err)
	}
	return path, want
}

func TestRoundTrip(t *testing.T) {
	path, want := sample(t)
	content, _ := os.ReadFile(path)
	utf16, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(string(content))
	for _, text := range []string{string(content), utf16, "\ufeff" + strings.ReplaceAll(string(content), "\n", "\r\n\r\n"), strings.TrimSpace(string(content))} {
		if got, err := load(t, text); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%v for\n%s", err, text)
		}
	}
	if _, err := Create(path); err == nil {
		t.Error("an existing file was accepted")
	}
	if files, _ := os.ReadDir(filepath.Dir(path)); len(files) != 1 {
		t.Errorf("files left: %v", files)
	}
}

// Two repairs were given the same file, and the other has finished first.
func TestAFileThatAppearsDuringASaveIsNotOverwritten(t *testing.T) {
	path := filepath.Join(t.TempDir(), "saved.jsonl")
	w, err := Create(path)
	if err != nil {
		t.Fatal(err)
	}
	_, err = w.Add(Header{Topic: "orders"}, records(nil, nil))
	if err := errors.Join(err, os.WriteFile(path, []byte("the other backup"), 0o600)); err != nil {
		t.Fatal(err)
	}
	err = w.Commit()
	if content, _ := os.ReadFile(path); err == nil || string(content) != "the other backup" {
		t.Errorf("the error is %v, and the file has %q", err, content)
	}
}

func TestABackupSurvivesACodePage(t *testing.T) {
	path, want := sample(t)
	content, _ := os.ReadFile(path)
	converted, _ := charmap.CodePage437.NewDecoder().Bytes(content)
	if got, err := load(t, string(converted)); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%v for\n%s", err, converted)
	}
}

func TestCutFindsAnyBackupAfterAnyCredentials(t *testing.T) {
	path, _ := sample(t)
	content, _ := os.ReadFile(path)
	original := string(content)
	utf16 := func(order unicode.Endianness, text string) string {
		encoded, _ := unicode.UTF16(order, unicode.UseBOM).NewEncoder().String(text)
		return encoded
	}
	for name, saved := range map[string]string{
		"absent":          "",
		"original":        original,
		"truncated":       original[:40],
		"UTF-8 with mark": "\ufeff" + original,
		"UTF-16LE":        utf16(unicode.LittleEndian, original),
		"UTF-16BE":        utf16(unicode.BigEndian, original),
		"reordered":       `{ "open_offsets": [{"partition": 1}], "type": "header" }` + "\r\n",
	} {
		for _, credentials := range []string{"", "a=b", "a=b\r\n", `a={"type":"service_account"}` + "\n", "a={b", utf16(unicode.LittleEndian, "a=b\n")} {
			before, rest, err := Cut(strings.NewReader(credentials + saved))
			if err != nil {
				t.Fatal(err)
			}
			if after, _ := io.ReadAll(rest); string(before) != credentials || string(after) != saved {
				t.Errorf("%s after %q: the credentials are %q", name, credentials, before)
			}
		}
	}
}

func TestDamagedFilesAreRejected(t *testing.T) {
	path, _ := sample(t)
	content, _ := os.ReadFile(path)
	for n := range len(content) - 1 {
		if _, err := Read(bytes.NewReader(content[:n])); err == nil || n > bytes.IndexByte(content, '\n') && !errors.Is(err, ErrIncomplete) {
			t.Errorf("the first %d bytes: %v", n, err)
		}
	}
	for line := range bytes.Lines(content) {
		for _, replacement := range [][]byte{nil, bytes.Repeat(line, 2)} {
			if _, err := Read(bytes.NewReader(bytes.Replace(content, line, replacement, 1))); err == nil {
				t.Errorf("accepted with %q in place of %q", replacement, line)
			}
		}
	}
	if _, err := Read(strings.NewReader(`{"type":"header","version":5}` + "\n")); err == nil || !strings.Contains(err.Error(), "newer") {
		t.Errorf("a later version: %v", err)
	}
}

func TestMissingDirectoryIsNamed(t *testing.T) {
	path := filepath.Join(t.TempDir(), "missing", "backup.jsonl")
	if _, err := Create(path); !errors.Is(err, fs.ErrNotExist) || !strings.Contains(err.Error(), path+": ") {
		t.Error(err)
	}
}

// A changed byte may cost the file, but never gives another record or partition.
func TestNoDamageChangesTheContent(t *testing.T) {
	path, _ := sample(t)
	content, _ := os.ReadFile(path)
	decode := func(content []byte) (all []loaded, err error) {
		transactions, err := Read(bytes.NewReader(content))
		for _, saved := range transactions {
			l := loaded{Header: saved.Header}
			for r := range saved.Records {
				l.Records = append(l.Records, r)
			}
			all = append(all, l)
		}
		return all, err
	}
	want, _ := decode(content)
	for at := range content {
		for _, bits := range []byte{1, 7} { // 7 turns version 4 into 3
			changed := bytes.Clone(content)
			changed[at] ^= bits
			if got, err := decode(changed); err == nil && !reflect.DeepEqual(got, want) {
				t.Errorf("accepted with other content:\n%s", changed)
			}
		}
	}
	if _, err := decode(bytes.Replace(content, []byte(`"value":"AP8="`), []byte(`"valve":"AP8="`), 1)); err == nil || !strings.Contains(err.Error(), "line 3: it is damaged") {
		t.Errorf("a record without its value: %v", err)
	}
}

// endless is a file whose last line never ends.
type endless struct{ start []byte }

func (e endless) ReadAt(buffer []byte, at int64) (int, error) {
	clear(buffer)
	copy(buffer, e.start[min(at, int64(len(e.start))):])
	return len(buffer), nil
}

func TestLongLinesAreRefused(t *testing.T) {
	path, _ := sample(t)
	content, _ := os.ReadFile(path)
	header := content[:bytes.IndexByte(content, '\n')+1]
	for want, start := range map[string][]byte{"line 1: the line exceeds 4 MiB": nil, "line 2: the line exceeds 140 MiB": header} {
		if _, err := Read(endless{start}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
	if _, err := io.Copy(&lineLimiter{Writer: io.Discard}, io.NewSectionReader(endless{}, 0, math.MaxInt64)); !errors.Is(err, longLineError{maxRecordLine}) {
		t.Errorf("a pipe: %v", err)
	}
}

func TestARecordWithMillionsOfHeadersIsNotDecoded(t *testing.T) {
	const header = `{"type":"header","version":3,"topic":"t","partition":0,"producer_id":1,"start_offset":0,"transaction_outcome":"committed"}`
	record := `{"type":"record","offset":0,"transaction_outcome":"committed","headers":[` + strings.Repeat("{},", 2_000_000) + "{}]}"
	if _, err := Read(strings.NewReader(header + "\n" + record + "\n")); !errors.Is(err, errTooManyFields) {
		t.Errorf("got %v", err)
	}
}
