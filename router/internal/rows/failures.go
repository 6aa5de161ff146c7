package rows

import (
	"encoding/binary"
	"strings"
	"unicode/utf8"

	"github.com/edri-io/edri/internal/format/wire"
)

const (
	// MaxReasonBytes is the length at which a failure reason is truncated.
	MaxReasonBytes = 8 << 10
	// maxReasonsBytes limits the total size of one event's failure reasons. Above it, the oldest reasons are emptied.
	maxReasonsBytes = 32 << 10
)

// Failures holds the failed attempts of an event in encoded form. The stored layout is:
//
//	uvarint count | for each: uvarint stamp | uvarint length, reason
type Failures struct {
	Count int
	list  []byte // list holds the encoded attempts, without the count.
}

// Failure is one failed attempt.
type Failure struct {
	Stamp  int64 // the time of the failure, in nanoseconds since 1970
	Reason string
}

// Append appends the stored form to dst.
func (f Failures) Append(dst []byte) []byte {
	return append(binary.AppendUvarint(dst, uint64(f.Count)), f.list...)
}

// readFailures decodes the failed attempts of an event, which fill the rest of the row.
func readFailures(r *wire.Row) Failures {
	count, list := r.Uvarint(), r.Rest()
	each, n := wire.ReadRow(list), 0
	for ; each.More(); n++ {
		each.Uvarint()
		each.Text()
	}
	if uint64(n) != count || each.Done(ErrCorrupt, "failures") != nil {
		r.Fail()
		return Failures{}
	}
	return Failures{Count: n, list: list}
}

// All decodes the failed attempts.
func (f Failures) All() []Failure {
	list := make([]Failure, 0, f.Count)
	for r := wire.ReadRow(f.list); r.More(); {
		list = append(list, Failure{Stamp: int64(r.Uvarint()), Reason: string(r.Text())})
	}
	return list
}

// Last returns the time and reason of the last failure, or zeros if there is none. The reason shares memory with f.
func (f Failures) Last() (stamp int64, reason []byte) {
	for r := wire.ReadRow(f.list); r.More(); {
		stamp, reason = int64(r.Uvarint()), r.Text()
	}
	return stamp, reason
}

// With returns a copy of f with one more failure appended.
func (f Failures) With(stamp int64, reason []byte) Failures {
	list := append(f.All(), Failure{Stamp: stamp, Reason: CutReason(reason)})
	total := 0
	for i := len(list) - 1; i >= 0; i-- {
		total += len(list[i].Reason)
		if total > maxReasonsBytes {
			total -= len(list[i].Reason)
			list[i].Reason = ""
		}
	}
	return joinFailures(list)
}

// DropReasons empties all reasons, and reports whether there were any.
func (f *Failures) DropReasons() bool {
	list, before := f.All(), len(f.list)
	for i := range list {
		list[i].Reason = ""
	}
	*f = joinFailures(list)
	return len(f.list) < before
}

func joinFailures(list []Failure) Failures {
	f := Failures{Count: len(list)}
	for _, one := range list {
		f.list = wire.AppendText(binary.AppendUvarint(f.list, uint64(one.Stamp)), one.Reason)
	}
	return f
}

// CutReason converts a reason to valid UTF-8, and truncates it to MaxReasonBytes.
func CutReason(reason []byte) string {
	text := strings.ToValidUTF8(string(reason), "\uFFFD")
	if len(text) <= MaxReasonBytes {
		return text
	}
	cut := MaxReasonBytes
	for !utf8.RuneStart(text[cut]) {
		cut--
	}
	return text[:cut]
}
