package proof

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestRead(t *testing.T) {
	p := &Proof{Key: Key{Topic: "orders", Partition: 3}, TransactionalID: "a&b", Epochs: []Epoch{{
		Records: Records{Runs: []Run{{LastOffset: 4}}}, History: []State{{State: kmsg.TransactionStatePrepareCommit}},
	}}}
	encoded, err := p.Encode()
	if err != nil {
		t.Fatal(err)
	}
	text := string(encoded)
	for name, c := range map[string]struct{ text, rejection string }{
		"saved on Windows": {"\ufeff" + strings.ReplaceAll(text, ",", ",\r\n"), ""},
		"sorted keys":      {strings.Replace(text, `"topic":"orders","partition":3`, `"partition":3,"topic":"orders"`, 1), ""},
		"other escapes":    {strings.Replace(text, `\u0026`, "&", 1), ""},
		"another decision": {strings.Replace(text, "PrepareCommit", "PrepareAbort", 1), "checksum does not match"},
		"later version":    {strings.Replace(text, `"proof_version":2`, `"proof_version":3`, 1), "upgrade lso-exporter"},
		"truncated":        {text[:len(text)-1], "truncated"},
		"too large":        {strings.Replace(text, "orders", strings.Repeat("o", MaxBytes), 1), "exceeds 1 MiB"},
	} {
		var s Set
		s.Read("file", strings.NewReader(c.text))
		accepted := reflect.DeepEqual(s.Of(p.Key), []*Proof{p})
		if reason := fmt.Sprint(errors.Join(s.Rejected...)); accepted != (c.rejection == "") || !strings.Contains(reason, c.rejection) {
			t.Errorf("%s: accepted %t, with the reason %s", name, accepted, reason)
		}
	}
}

// JSON cannot hold such an ID, so the checksum must be that of what a reader gets.
func TestTransactionalIDThatIsNotUTF8(t *testing.T) {
	encoded, err := (&Proof{TransactionalID: "a\xff"}).Encode()
	if err == nil {
		_, err = Decode(encoded)
	}
	if err != nil {
		t.Error(err)
	}
}

func TestALongLineIsNotReadToItsEnd(t *testing.T) {
	var s Set
	input := strings.NewReader(`{"proof":"` + strings.Repeat("x", 8*MaxBytes))
	s.Read("file", input)
	if read := input.Size() - int64(input.Len()); !errors.Is(errors.Join(s.Rejected...), ErrTooLarge) || read > 3*MaxBytes {
		t.Errorf("%v after %d bytes", s.Rejected, read)
	}
}
