package registry

import (
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/store"
)

const (
	rowVersion = 1

	kindNumber = 'n'
	kindSet    = 's'
	kindType   = 't'
)

var errRow = fmt.Errorf("%w: row of the event types", store.ErrCorrupt)

func key(kind byte, name string) []byte { return append([]byte{kind}, name...) }

// Type is a registered event type.
type Type struct {
	Name string
	Set  string
	// Number is that of the change that brought it, as it is.
	Number uint64
	// Encoded is for check.Decode.
	Encoded []byte
}

func (t *Type) append(dst []byte) []byte {
	dst = wire.AppendText(append(dst, rowVersion), t.Set)
	return append(binary.AppendUvarint(dst, t.Number), t.Encoded...)
}

func parseType(name string, row []byte) (Type, error) {
	r := wire.ReadRow(row)
	r.Version(rowVersion)
	t := Type{Name: name, Set: string(r.Text()), Number: r.Uvarint()}
	t.Encoded = append([]byte(nil), r.Rest()...)
	return t, r.Done(errRow, "type")
}

// Set is a set of types, which come from one file.
type Set struct {
	Name   string
	Closed []string // beginnings of types that must be registered
}

func appendSet(dst []byte, closed []string) []byte {
	dst = append(dst, rowVersion)
	for _, prefix := range closed {
		dst = wire.AppendText(dst, prefix)
	}
	return dst
}

func parseSet(name string, row []byte) (Set, error) {
	r := wire.ReadRow(row)
	r.Version(rowVersion)
	s := Set{Name: name}
	for r.More() {
		s.Closed = append(s.Closed, string(r.Text()))
	}
	return s, r.Done(errRow, "set")
}

// Types lists the registered types in the order of their names.
func Types(v *core.View) ([]Type, error) { return list(v, kindType, parseType) }

// Sets lists the sets in the order of their names.
func Sets(v *core.View) ([]Set, error) { return list(v, kindSet, parseSet) }

func list[T any](v *core.View, kind byte, parse func(name string, row []byte) (T, error)) (all []T, err error) {
	it := v.Scan(machineName, []byte{kind}, []byte{kind + 1}, false)
	defer it.Close()
	for it.Next() {
		one, err := parse(string(it.Key()[1:]), it.Value())
		if err != nil {
			return nil, err
		}
		all = append(all, one)
	}
	if err := it.Err(); err != nil {
		return nil, fmt.Errorf("read event types: %w", err)
	}
	return all, nil
}

// Number returns the number of the last change, 0 if there was none.
func Number(v *core.View) (uint64, error) {
	row, err := v.Get(machineName, []byte{kindNumber})
	if row == nil || err != nil {
		return 0, err
	}
	number, _, err := parseCounts(row)
	return number, err
}

// parseCounts returns the number of the last change, and how many types there are.
func parseCounts(row []byte) (number, types uint64, err error) {
	r := wire.ReadRow(row)
	return r.Uvarint(), r.Uvarint(), r.Done(errRow, "number")
}

func sortedNames[T any](m map[string]T) []string { return slices.Sorted(maps.Keys(m)) }
