package router

import (
	"encoding/binary"
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/wire"
)

// idForm is the format of the part of an effect id that follows the subscription's name. Its values are stored in
// rows.
type idForm byte

const (
	formOpen    idForm = iota // not decided: no event has been handed out
	formPlain                 // Subscription.Generation/POSITION, for events from before feature.DeliveryIDs
	formCounted               // ids.Counted/POSITION, for members that compute ids themselves
	formHashed                // a single hash, which the leader computes
)

// recipe holds the inputs from which the effect id of a delivery is computed. Its encoding is:
//
//	form | uvarint generation | uvarint 16, key
type recipe struct {
	form       idForm
	generation uint64
	key        ids.Hash
}

func (r recipe) append(dst []byte) []byte {
	return wire.AppendText(binary.AppendUvarint(append(dst, byte(r.form)), r.generation), r.key[:])
}

func readRecipe(r *wire.Row) recipe {
	return recipe{form: readForm(r), generation: r.Uvarint(), key: readIDKey(r)}
}

func parseRecipe(row []byte) (recipe, error) {
	r := wire.ReadRow(row)
	kept := readRecipe(&r)
	return kept, r.Done(errRow, "recipe of an effect id")
}

func readForm(r *wire.Row) idForm {
	form := idForm(r.Byte())
	if form > formHashed {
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

// idForms holds the key from which a subscription's effect ids are derived, and the id format for each range of
// positions. The stored layout is:
//
//	version | uvarint 16, key | uvarint set | for each span: uvarint from | form
type idForms struct {
	key   ids.Hash
	set   int64  // when the leader last set or confirmed an id format, in nanoseconds since 1970
	spans []span // sorted by position; the first span starts at 0
}

// span is a range of positions whose events share one effect id format. It ends where the next span starts.
type span struct {
	from event.Position
	form idForm
}

func (f *idForms) append(dst []byte) []byte {
	dst = binary.AppendUvarint(wire.AppendText(append(dst, rowVersion), f.key[:]), uint64(f.set))
	for _, s := range f.spans {
		dst = append(binary.AppendUvarint(dst, uint64(s.from)), byte(s.form))
	}
	return dst
}

func parseIDForms(row []byte) (idForms, error) {
	r := wire.ReadRow(row)
	r.Version(rowVersion)
	f := idForms{key: readIDKey(&r), set: int64(r.Uvarint())}
	for r.More() {
		f.spans = append(f.spans, span{event.Position(r.Uvarint()), readForm(&r)})
	}
	if len(f.spans) == 0 {
		r.Fail()
	}
	return f, r.Done(errRow, "forms of effect ids")
}

func (f *idForms) last() span { return f.spans[len(f.spans)-1] }

// at returns the inputs from which the effect id of the event at p is computed.
func (f *idForms) at(generation uint64, p event.Position) recipe {
	i := len(f.spans) - 1
	for i > 0 && f.spans[i].from > p {
		i--
	}
	return recipe{f.spans[i].form, generation, f.key}
}

// add sets the id format for all positions from s.from on.
func (f *idForms) add(s span) {
	f.spans = slices.DeleteFunc(f.spans, func(old span) bool { return old.from >= s.from })
	if len(f.spans) == 0 || f.last().form != s.form {
		f.spans = append(f.spans, s)
	}
}
