package waits

import (
	"crypto/sha256"
	"encoding/binary"
	"maps"
	"slices"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// A wait is indexed by all of its equalities together: its match, its stream prefix, and the exact values that its filter
// requires. The index has two parts:
//
//	shape    0xff | uvarint length of the stream prefix | texts: the sorted names of the fields
//	digest   a hash of the stream prefix and of the fields' values
//
// The waits for a type have few shapes, because a shape comes from the code and a digest from the data. An event looks up
// one digest for each shape. The waits under one shape and digest are a group. A wait without equalities has an empty
// shape and an empty digest.

const (
	shapeMark = "\xff" // no name of a field begins with this byte
	// maxShapeBytes limits the names in a shape, which is a part of a row's key. Further fields are not indexed.
	maxShapeBytes = 512
	// maxShapes limits the shapes of one event type. Waits with further shapes are not indexed.
	maxShapes   = 100
	digestBytes = 16
)

// index returns the shape and the digest of a wait.
func (c *conditions) index() (shape, digest string) {
	values := map[string]string{}
	addEqualities(values, &c.filter)
	delete(values, "stream") // a filter sees only attributes, but in a shape this name means the stream
	maps.Copy(values, c.match)
	names := binary.AppendUvarint([]byte(shapeMark), uint64(len(c.prefix)))
	hashed := wire.AppendText(nil, c.prefix)
	indexed := c.prefix != ""
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if len(names)+len(name) <= maxShapeBytes {
			names = wire.AppendText(names, name)
			hashed = appendValue(hashed, name, values[name])
			indexed = true
		}
	}
	if !indexed {
		return "", ""
	}
	return string(names), hash(hashed)
}

// addEqualities adds the attributes that must have one exact value in each event that the filter selects.
func addEqualities(values map[string]string, f *event.Filter) {
	maps.Copy(values, f.Exact)
	for i := range f.All {
		addEqualities(values, &f.All[i])
	}
}

// digestOf returns the digest of the waits with a shape that an event may match. It reports false if the event lacks a field.
func digestOf(shape string, e *core.Appended, h *event.Header) (string, bool) {
	r := wire.ReadRow([]byte(shape[len(shapeMark):]))
	prefixBytes := r.Uvarint()
	if prefixBytes > uint64(len(e.Stream)) {
		return "", false
	}
	hashed := wire.AppendText(make([]byte, 0, 128), e.Stream[:prefixBytes])
	for r.More() {
		name := string(r.Text())
		value, _, ok := valueOf(e, h, name, false)
		if !ok {
			return "", false
		}
		hashed = appendValue(hashed, name, value)
	}
	return hash(hashed), true
}

// appendValue gives all forms of a number in the data one digest. It may do so for different strings too, because each
// wait of a group is still compared with the event.
func appendValue(dst []byte, name, value string) []byte {
	if strings.HasPrefix(name, "/") {
		value = PlainNumber(value)
	}
	return wire.AppendText(dst, value)
}

func hash(b []byte) string {
	sum := sha256.Sum256(b)
	return string(sum[:digestBytes])
}

// indexOfNew returns the shape and the digest under which a new wait is stored.
func indexOfNew(tx *core.Tx, c runop.AwaitEvent) (shape, digest string, err error) {
	if tx.Feature() < feature.IndexedWaits {
		_, name, want, err := runop.ParseMatch(c.Match)
		return name, want, err
	}
	wanted, err := (&Awaited{Filter: c.Filter, Match: c.Match, Prefix: c.Prefix}).conditions()
	if err != nil {
		return "", "", event.Errorf(event.CodeInvalid, "await_event: the match or the filter is not valid")
	}
	shape, digest = wanted.index()
	if count, err := tx.Get(WantedKey(c.Type, shape)); count != nil || err != nil {
		return shape, digest, err
	}
	all := WantedKey(c.Type, "")
	shapes, err := rows.KeysIn(tx, all, rows.PrefixEnd(all), maxShapes)
	if len(shapes) == maxShapes {
		return "", "", err
	}
	return shape, digest, err
}

// groupsOf returns the key prefixes of the groups with one shape whose waits an event may match.
func groupsOf(tx *core.Tx, shape string, e *core.Appended, h *event.Header) [][]byte {
	switch {
	case shape == "":
		return [][]byte{WaiterPrefix(h.Type, "", "")}
	case !strings.HasPrefix(shape, shapeMark) || tx.Feature() < feature.IndexedWaits:
		return groupsOfField(tx, shape, e, h)
	}
	if digest, ok := digestOf(shape, e, h); ok {
		return [][]byte{WaiterPrefix(h.Type, shape, digest)}
	}
	return nil
}
