package input

import "testing"

func TestTextReadsWhatEditorsSave(t *testing.T) {
	for name, saved := range map[string]string{
		"UTF-8":                "é\nb\n",
		"UTF-8 with a mark":    "\ufeffé\nb\n",
		"UTF-16 little-endian": "\xff\xfe\xe9\x00\r\x00\n\x00b\x00\r\x00\n\x00",
		"UTF-16 big-endian":    "\xfe\xff\x00\xe9\x00\n\x00b\x00\n",
		"CRLF":                 "é\r\nb\r\n",
		"CR":                   "é\rb\r",
		"mixed line ends":      "é\rb\n",
	} {
		if got := Text([]byte(saved)); got != "é\nb\n" {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

// A password may have any bytes.
func TestDecodeOnlyRemovesTheMarkOfUTF8(t *testing.T) {
	for _, password := range []string{"", "a", "caf\xe9", "a\rb\r\nc"} {
		for _, mark := range []string{"", "\ufeff"} {
			if got := Decode([]byte(mark + password)); got != password {
				t.Errorf("%q: got %q", mark+password, got)
			}
		}
	}
}
