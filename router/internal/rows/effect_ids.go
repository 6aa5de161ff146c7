package rows

import (
	"encoding/binary"
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/wire"
)

// IDForm is the format of the part of an effect id that follows the subscription's name. Its values are stored in
// rows.
type IDForm byte

const (
	FormOpen    IDForm = iota // not decided: no event has been handed out
	FormPlain                 // Subscription.Generation/POSITION, for events from before feature.DeliveryIDs
	FormCounted               // ids.Counted/POSITION, which earlier releases chose for members that computed ids themselves
	FormHashed                // a single hash, which the leader computes
)

// Recipe holds the inputs from which the effect id of a delivery is computed. Its encoding is:
//
//	form | uvarint generation | uvarint 16, key
type Recipe struct {
	Form       IDForm
	Generation uint64
	Key        ids.Hash
}

// Append appends the stored form to dst.
func (r Recipe) Append(dst []byte) []byte {
	return wire.AppendText(binary.AppendUvarint(append(dst, byte(r.Form)), r.Generation), r.Key[:])
}

func readRecipe(r *wire.Row) Recipe {
	return Recipe{Form: readForm(r), Generation: r.Uvarint(), Key: readIDKey(r)}
}

// ParseRecipe decodes the row of an effect id's recipe.
func ParseRecipe(row []byte) (Recipe, error) {
	r := wire.ReadRow(row)
	kept := readRecipe(&r)
	return kept, r.Done(ErrCorrupt, "recipe of an effect id")
}

func readForm(r *wire.Row) IDForm {
	form := IDForm(r.Byte())
	if form > FormHashed {
		r.Fail()
	}
	return form
}

func readIDKey(r *wire.Row) (key ids.Hash) {
	b := r.Text()
	if len(b) != len(key) {
		r.Fail()
	}
	copy(key[:], b)
	return key
}

// IDForms holds the key from which a subscription's effect ids are derived, and the id format for each range of
// positions. The stored layout is:
//
//	version | uvarint 16, key | uvarint set | for each span: uvarint from | form
type IDForms struct {
	Key   ids.Hash
	Set   int64  // when the leader last set or confirmed an id format, in nanoseconds since 1970
	Spans []Span // sorted by position; the first span starts at 0
}

// Span is a range of positions whose events share one effect id format. It ends where the next span starts.
type Span struct {
	From event.Position
	Form IDForm
}

// Append appends the stored form to dst.
func (f *IDForms) Append(dst []byte) []byte {
	dst = binary.AppendUvarint(wire.AppendText(append(dst, Version), f.Key[:]), uint64(f.Set))
	for _, s := range f.Spans {
		dst = append(binary.AppendUvarint(dst, uint64(s.From)), byte(s.Form))
	}
	return dst
}

// ParseIDForms decodes the row of a generation's effect id formats.
func ParseIDForms(row []byte) (IDForms, error) {
	r := wire.ReadRow(row)
	r.Version(Version)
	f := IDForms{Key: readIDKey(&r), Set: int64(r.Uvarint())}
	for r.More() {
		f.Spans = append(f.Spans, Span{event.Position(r.Uvarint()), readForm(&r)})
	}
	if len(f.Spans) == 0 {
		r.Fail()
	}
	return f, r.Done(ErrCorrupt, "forms of effect ids")
}

// Last returns the newest range of positions.
func (f *IDForms) Last() Span { return f.Spans[len(f.Spans)-1] }

// At returns the inputs from which the effect id of the event at p is computed.
func (f *IDForms) At(generation uint64, p event.Position) Recipe {
	i := len(f.Spans) - 1
	for i > 0 && f.Spans[i].From > p {
		i--
	}
	return Recipe{f.Spans[i].Form, generation, f.Key}
}

// Add sets the id format for all positions from s.from on.
func (f *IDForms) Add(s Span) {
	f.Spans = slices.DeleteFunc(f.Spans, func(old Span) bool { return old.From >= s.From })
	if len(f.Spans) == 0 || f.Last().Form != s.Form {
		f.Spans = append(f.Spans, s)
	}
}
