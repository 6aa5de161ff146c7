package registry

import (
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/internal/format/wire"
)

const (
	// MaxTypes is how many types there may be.
	MaxTypes = 10_000
	// maxChangeBytes bounds the types of one change, which are one event.
	maxChangeBytes = 900 << 10
)

// typeApplied is the type of the events that tell of changes.
const typeApplied = "edri.types.applied"

// Change replaces a set of types.
type Change struct {
	// Expected is the number of the registry for which the change was made.
	Expected uint64
	Set      string
	Puts     map[string][]byte // types that are new or have changed, as check encodes them
	Deletes  []string
	Closed   []string // of the set from then on
	Gone     bool     // the set has no types any more, and goes too
	Reason   string   // why events that were accepted may be refused, for the history
}

// encode writes operation 80: 1 expected number, 2 set, 3 names and types with their lengths, in the
// order of the names, 4 names that go, 5 closed prefixes, 6 whether the set goes, 7 reason of a break.
func (c *Change) encode() []byte {
	b := wire.AppendUint(nil, 1, c.Expected)
	b = wire.AppendBytes(b, 2, c.Set)
	var puts []byte
	for _, name := range sortedNames(c.Puts) {
		puts = wire.AppendText(wire.AppendText(puts, name), c.Puts[name])
	}
	b = wire.AppendBytes(b, 3, puts)
	b = wire.AppendBytes(b, 4, texts(c.Deletes))
	b = wire.AppendBytes(b, 5, texts(c.Closed))
	b = wire.AppendBool(b, 6, c.Gone)
	return wire.AppendBytes(b, 7, c.Reason)
}

func texts(list []string) (b []byte) {
	for _, text := range list {
		b = wire.AppendText(b, text)
	}
	return b
}

func decodeApply(b []byte) (c Change, err error) {
	var puts, deletes, closed []byte
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			if f.WantVarint() {
				c.Expected = f.Value
			}
		case 2:
			f.SetString(&c.Set)
		case 3:
			f.SetBytes(&puts)
		case 4:
			f.SetBytes(&deletes)
		case 5:
			f.SetBytes(&closed)
		case 6:
			f.SetBool(&c.Gone)
		case 7:
			f.SetString(&c.Reason)
		case 8: // Old entries have the feature level of their types here.
			f.WantVarint()
		default:
			f.Unknown()
		}
	}
	if err := f.Err(); err != nil {
		return c, err
	}
	c.Puts = map[string][]byte{}
	r := wire.ReadRow(puts)
	for r.More() {
		name := string(r.Text())
		c.Puts[name] = append([]byte(nil), r.Text()...)
	}
	if err := r.Done(wire.ErrMalformed, "types"); err != nil {
		return c, err
	}
	if c.Deletes, err = parseTexts(deletes); err == nil {
		c.Closed, err = parseTexts(closed)
	}
	return c, err
}

func parseTexts(b []byte) (list []string, err error) {
	r := wire.ReadRow(b)
	for r.More() {
		list = append(list, string(r.Text()))
	}
	return list, r.Done(wire.ErrMalformed, "names")
}

// apply executes operation 80.
func apply(tx *core.Tx, c Change) ([]byte, error) {
	number, count, err := counts(tx)
	if err != nil {
		return nil, err
	}
	if number != c.Expected {
		return nil, event.Errorf(event.CodeCheckFailed, "the event types have changed: their number is %d, not %d", number, c.Expected)
	}
	number++
	for _, name := range sortedNames(c.Puts) {
		was, err := ownedBy(tx, name, c.Set)
		if err != nil {
			return nil, err
		}
		if !was {
			count++
		}
		t := Type{Name: name, Set: c.Set, Number: number, Encoded: c.Puts[name]}
		tx.Put(key(kindType, name), t.append(nil))
	}
	for _, name := range c.Deletes {
		switch was, err := ownedBy(tx, name, c.Set); {
		case err != nil:
			return nil, err
		case !was:
			return nil, event.Errorf(event.CodeNotFound, "event type %q is not registered", name)
		}
		tx.Delete(key(kindType, name))
		count--
	}
	if count > MaxTypes {
		return nil, event.Errorf(event.CodeQuotaExceeded, "there would be %d event types, at most %d may be", count, MaxTypes)
	}
	if c.Gone {
		tx.Delete(key(kindSet, c.Set))
	} else {
		tx.Put(key(kindSet, c.Set), appendSet(nil, c.Closed))
	}
	tx.Put([]byte{kindNumber}, binary.AppendUvarint(binary.AppendUvarint(nil, number), count))
	tx.Forbid(core.Types)
	tx.Note(change{edition: tx.Edition(core.Types), set: c.Set, puts: c.Puts, deletes: c.Deletes, closed: c.Closed, gone: c.Gone})
	return nil, tx.Tell(event.TypesStream, typeApplied, c.event(number))
}

// counts returns the number of the last change, and how many types there are.
func counts(tx *core.Tx) (number, count uint64, err error) {
	row, err := tx.Get([]byte{kindNumber})
	if row == nil || err != nil {
		return 0, 0, err
	}
	return parseCounts(row)
}

// ownedBy reports whether there is a type of the set with a name. One of another set is an error.
func ownedBy(tx *core.Tx, name, set string) (bool, error) {
	row, err := tx.Get(key(kindType, name))
	if row == nil || err != nil {
		return false, err
	}
	t, err := parseType(name, row)
	if err != nil {
		return false, err
	}
	if t.Set != set {
		return false, event.Errorf(event.CodeExists, "event type %q belongs to set %q", name, t.Set)
	}
	return true, nil
}

// event returns the data of the event that tells of the change.
func (c *Change) event(number uint64) []byte {
	var data, types jsonwrite.Object
	for _, name := range sortedNames(c.Puts) {
		types.JSON(name, c.Puts[name])
	}
	data.Number("number", number).String("set", c.Set)
	if len(c.Puts) > 0 {
		data.JSON("types", types.Done())
	}
	return data.Texts("deleted", c.Deletes).Texts("closed", c.Closed).String("reason", c.Reason).Done()
}
