package monitor

import (
	"reflect"
	"strings"
	"unsafe"
)

// A footprint has the number of elements in the maps and slices that a value refers to, by the struct
// field that holds them. Unlike the size of the heap, it is exact, and names what grows.
type footprint map[string]int

// footprintOf counts everything but the contents of closures and channels. Nothing may change the value meanwhile.
func footprintOf(value any) footprint {
	w := walker{footprint{}, make(map[visit]bool)}
	w.walk("", reflect.ValueOf(value))
	return w.counts
}

type visit struct {
	address unsafe.Pointer
	as      reflect.Type
}

type walker struct {
	counts  footprint
	visited map[visit]bool
}

// first reports whether a pointer, map or slice refers to something that the walker has not seen.
func (w walker) first(v reflect.Value) bool {
	key := visit{v.UnsafePointer(), v.Type()}
	isNew := !v.IsNil() && !w.visited[key]
	w.visited[key] = true
	return isNew
}

func (w walker) walk(field string, v reflect.Value) {
	switch v.Kind() {
	case reflect.Interface:
		w.walk(field, v.Elem())
	case reflect.Pointer:
		if w.first(v) {
			w.counts[field]++ // so that a linked list counts
			w.walk(field, v.Elem())
		}
	case reflect.Map:
		if w.first(v) {
			w.counts[field] += v.Len()
			for key, element := range v.Seq2() {
				w.walk(field, key)
				w.walk(field, element)
			}
		}
	case reflect.Slice:
		if w.first(v) {
			w.counts[field] += v.Len()
			w.walkElements(field, v)
		}
	case reflect.Array:
		w.walkElements(field, v)
	case reflect.Struct:
		w.walkFields(field, v)
	}
}

func (w walker) walkElements(field string, v reflect.Value) {
	for i := range v.Len() {
		w.walk(field, v.Index(i))
	}
}

func (w walker) walkFields(field string, v reflect.Value) {
	t := v.Type()
	if t.PkgPath() == "sync/atomic" && strings.HasPrefix(t.Name(), "Pointer[") {
		// Its first field, of the type [0]*T, is all that says what the unsafe.Pointer points to.
		w.walk(field, reflect.NewAt(t.Field(0).Type.Elem().Elem(), v.FieldByName("v").UnsafePointer()))
		return
	}
	for i := range t.NumField() {
		w.walk(t.String()+"."+t.Field(i).Name, v.Field(i))
	}
}
