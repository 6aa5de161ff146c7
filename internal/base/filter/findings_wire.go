package filter

import (
	"encoding/base64"
	"encoding/binary"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
)

// StrictHeader says with "true" or "false" whether the where of a read is strict. It is no field of the
// request, because older nodes, which are always strict, would refuse that.
const StrictHeader = "Edri-Strict-Where"

// LenientHeader says with "true" that a read gets warnings in place of Where.Refusal.
const LenientHeader = "Edri-Lenient-Where"

const (
	flagRough = 1 << iota
	flagToldUnseen
	// flagOtherDay is shifted by the index of a count, and turns its doubt withinPeriod into otherDay. A node of 0.6
	// refuses a cursor with a doubt that it does not know, but it ignores unknown flags.
	flagOtherDay
)

// cursorSeparator is not in the alphabet of a journal's cursor.
const cursorSeparator = "."

// RightsMark begins the last part of a cursor, which follows the findings and lists the reader's permissions.
const RightsMark = cursorSeparator + "~"

// Append appends the findings as groups of four uvarints:
//
//	events, unseen, flags, told | for each count: field, doubt, events, example
func (f *Findings) Append(dst []byte) []byte {
	var flags uint64
	if f.rough {
		flags |= flagRough
	}
	if f.toldUnseen {
		flags |= flagToldUnseen
	}
	var counts []uint64
	for i, c := range f.usedCounts() {
		if c.doubt == otherDay {
			c.doubt = withinPeriod
			flags |= flagOtherDay << i
		}
		counts = append(counts, uint64(c.field), uint64(c.doubt), c.events, uint64(c.example))
	}
	for _, n := range append([]uint64{f.events, f.unseen, flags, f.told}, counts...) {
		dst = binary.AppendUvarint(dst, n)
	}
	return dst
}

// ParseFindings reads the bytes of Findings.Append. It returns false if they cannot be findings of this filter.
func (w *Where) ParseFindings(b []byte) (Findings, bool) {
	const group = 4
	var n []uint64
	for len(b) > 0 {
		number, size := binary.Uvarint(b)
		if size <= 0 || len(n) == group*(1+maxCounts) {
			return Findings{}, false
		}
		n = append(n, number)
		b = b[size:]
	}
	if w == nil || len(n) == 0 || len(n)%group != 0 || n[1]&^w.NewFindings().unseen != 0 {
		return Findings{}, false
	}
	f := Findings{events: n[0], unseen: n[1], rough: n[2]&flagRough != 0, toldUnseen: n[2]&flagToldUnseen != 0, told: n[3]}
	for i, c := range slices.Collect(slices.Chunk(n[group:], group)) {
		if c[0] >= uint64(len(w.fields)) || c[1] == 0 || c[1] >= uint64(otherDay) {
			return Findings{}, false
		}
		f.counts[i] = doubtCount{int(c[0]), doubt(c[1]), c[2], event.Position(c[3])}
		if n[2]&(flagOtherDay<<i) != 0 {
			f.counts[i].doubt = otherDay
		}
	}
	return f, true
}

// ExtendCursor adds the findings to a journal's cursor, if they may lead to a warning.
func (f *Findings) ExtendCursor(cursor string) string {
	if !f.LacksPaths() && f.sum() == 0 {
		return cursor
	}
	return cursor + cursorSeparator + base64.RawURLEncoding.EncodeToString(f.Append(nil))
}

// JournalCursor undoes ExtendCursor.
func JournalCursor(cursor string) string {
	cursor, _, _ = strings.Cut(cursor, cursorSeparator)
	return cursor
}

// FindingsAt returns the findings of a read up to its cursor, which may be empty. An error is an *event.Error.
func (w *Where) FindingsAt(cursor string) (Findings, error) {
	if cursor == "" {
		return w.NewFindings(), nil
	}
	cursor, _, _ = strings.Cut(cursor, RightsMark)
	_, text, extended := strings.Cut(cursor, cursorSeparator)
	if !extended {
		return Findings{rough: w != nil && len(w.needle) > 0}, nil
	}
	b, err := base64.RawURLEncoding.DecodeString(text)
	f, ok := w.ParseFindings(b)
	if err != nil || !ok {
		return Findings{}, event.Errorf(event.CodeInvalid, "cursor: is none that a server gave out for this filter")
	}
	return f, nil
}
