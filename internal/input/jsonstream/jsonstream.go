// Package jsonstream decodes a large JSON document with a limit on its memory.
//
// A limit on the bytes is not enough for encoding/json, which buffers the whole document, and turns
// each "{}," of a list into a struct of hundreds of bytes.
package jsonstream

import (
	"encoding/json"
	"errors"
	"io"
	"reflect"
	"strings"
	"unicode/utf8"
)

// maxValueBytes limits one string, number or unknown field. The decoder buffers each of them.
const maxValueBytes = 4 << 20

// copiesOfList counts a growing list, its successor, and the earlier copies that are not collected yet.
const copiesOfList = 3

var (
	// ErrTooLarge is returned for a document that exceeds its limit.
	ErrTooLarge = errors.New("the document is too large")
	// ErrInvalid is returned for text that is no JSON of the wanted type.
	ErrInvalid = errors.New("the document has another format")
)

// Decode reads a document into the struct that target points to. Its fields need JSON tags, and
// each struct in a list must have one of them. limit applies to the bytes of the document plus those
// of the lists' entries in memory. The error is ErrTooLarge, ErrInvalid, or that of r.
func Decode(r io.Reader, target any, limit int64) error {
	source := &budget{r: r, total: limit}
	d := decoder{Decoder: json.NewDecoder(source), left: source, fields: make(map[reflect.Type]map[string][]int)}
	switch err := d.value(reflect.ValueOf(target).Elem()); {
	case err == nil:
		return nil
	case source.err != nil && source.err != io.EOF:
		return source.err
	default:
		return ErrInvalid
	}
}

// A budget is a reader with the bytes that are left, in total and for the current value.
type budget struct {
	r            io.Reader
	total, value int64
	err          error // of the last read
}

func (b *budget) Read(p []byte) (n int, err error) {
	b.err = ErrTooLarge
	if left := min(b.total, b.value); left > 0 {
		const chunk = 32 << 10 // so that entries are counted soon after their bytes
		n, b.err = b.r.Read(p[:min(int64(len(p)), left, chunk)])
	}
	b.total -= int64(n)
	b.value -= int64(n)
	return n, b.err
}

type decoder struct {
	*json.Decoder
	left   *budget
	fields map[reflect.Type]map[string][]int // the index of each JSON name
	filled int                               // counts the fields that had a value
}

// value walks lists and structs, and leaves everything else to encoding/json.
func (d *decoder) value(v reflect.Value) error {
	d.left.value = maxValueBytes
	t := v.Type()
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if t.Kind() != reflect.Slice && t.Kind() != reflect.Struct || reflect.PointerTo(t).Implements(reflect.TypeFor[json.Unmarshaler]()) {
		return d.single(v)
	}
	opening, err := d.Token()
	if err != nil || opening == nil {
		return err
	}
	if v.Kind() == reflect.Pointer {
		v.Set(reflect.New(t))
		v = v.Elem()
	}
	switch {
	case opening == json.Delim('[') && t.Kind() == reflect.Slice:
		err = d.list(v)
	case opening == json.Delim('{') && t.Kind() == reflect.Struct:
		err = d.object(v)
	default:
		err = ErrInvalid
	}
	if err == nil {
		_, err = d.Token() // the closing bracket
	}
	return err
}

// single decodes any other value. Each invalid byte of a string grows into a replacement character.
func (d *decoder) single(v reflect.Value) error {
	err := d.Decode(v.Addr().Interface())
	if v.Kind() == reflect.String {
		const replacement = string(utf8.RuneError)
		d.left.total -= int64(len(replacement) * strings.Count(v.String(), replacement))
	}
	return err
}

func (d *decoder) list(v reflect.Value) error {
	v.Set(reflect.MakeSlice(v.Type(), 0, 0))
	for i := 0; d.More(); i++ {
		v.Grow(1)
		v.SetLen(i + 1)
		entry, before := v.Index(i), d.filled
		d.left.total -= copiesOfList * int64(entry.Type().Size())
		if err := d.value(entry); err != nil {
			return err
		}
		if entry.Kind() == reflect.Struct && d.filled == before {
			return ErrInvalid
		}
	}
	return nil
}

func (d *decoder) object(v reflect.Value) error {
	fields := d.fieldsOf(v.Type())
	for d.More() {
		key, err := d.Token()
		if err != nil {
			return err
		}
		name, _ := key.(string)
		if index, known := fields[name]; known {
			d.filled++
			err = d.value(v.FieldByIndex(index))
		} else {
			err = d.value(reflect.ValueOf(new(json.RawMessage)).Elem())
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (d *decoder) fieldsOf(t reflect.Type) map[string][]int {
	if d.fields[t] == nil {
		d.fields[t] = make(map[string][]int)
		for _, field := range reflect.VisibleFields(t) {
			if name, _, _ := strings.Cut(field.Tag.Get("json"), ","); name != "" && name != "-" {
				d.fields[t][name] = field.Index
			}
		}
	}
	return d.fields[t]
}
