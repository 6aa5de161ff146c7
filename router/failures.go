package router

import (
	"encoding/binary"
	"strings"
	"unicode/utf8"

	"github.com/edri-io/edri/internal/format/wire"
)

const (
	// maxReasonBytes is the length at which a failure reason is truncated.
	maxReasonBytes = 8 << 10
	// maxReasonsBytes limits the total size of one event's failure reasons. Above it, the oldest reasons are emptied.
	maxReasonsBytes = 32 << 10
)

// failures holds the failed attempts of an event in encoded form. The stored layout is:
//
//	uvarint count | for each: uvarint stamp | uvarint length, reason
type failures struct {
	count int
	list  []byte // list holds the encoded attempts, without the count.
}

// failure is one failed attempt.
type failure struct {
	stamp  int64 // the time of the failure, in nanoseconds since 1970
	reason string
}

func (f failures) append(dst []byte) []byte {
	return append(binary.AppendUvarint(dst, uint64(f.count)), f.list...)
}

// readFailures decodes the failed attempts of an event, which fill the rest of the row.
func readFailures(r *wire.Row) failures {
	count, list := r.Uvarint(), r.Rest()
	each, n := wire.ReadRow(list), 0
	for ; each.More(); n++ {
		each.Uvarint()
		each.Text()
	}
	if uint64(n) != count || each.Done(errRow, "failures") != nil {
		r.Fail()
		return failures{}
	}
	return failures{count: n, list: list}
}

// all decodes the failed attempts.
func (f failures) all() []failure {
	list := make([]failure, 0, f.count)
	for r := wire.ReadRow(f.list); r.More(); {
		list = append(list, failure{stamp: int64(r.Uvarint()), reason: string(r.Text())})
	}
	return list
}

// last returns the time and reason of the last failure, or zeros if there is none. The reason shares memory with f.
func (f failures) last() (stamp int64, reason []byte) {
	for r := wire.ReadRow(f.list); r.More(); {
		stamp, reason = int64(r.Uvarint()), r.Text()
	}
	return stamp, reason
}

// with returns a copy of f with one more failure appended.
func (f failures) with(stamp int64, reason []byte) failures {
	list := append(f.all(), failure{stamp: stamp, reason: cutReason(reason)})
	total := 0
	for i := len(list) - 1; i >= 0; i-- {
		total += len(list[i].reason)
		if total > maxReasonsBytes {
			total -= len(list[i].reason)
			list[i].reason = ""
		}
	}
	return joinFailures(list)
}

// dropReasons empties all reasons, and reports whether there were any.
func (f *failures) dropReasons() bool {
	list, before := f.all(), len(f.list)
	for i := range list {
		list[i].reason = ""
	}
	*f = joinFailures(list)
	return len(f.list) < before
}

func joinFailures(list []failure) failures {
	f := failures{count: len(list)}
	for _, one := range list {
		f.list = wire.AppendText(binary.AppendUvarint(f.list, uint64(one.stamp)), one.reason)
	}
	return f
}

// cutReason converts a reason to valid UTF-8, and truncates it to maxReasonBytes.
func cutReason(reason []byte) string {
	text := strings.ToValidUTF8(string(reason), "\uFFFD")
	if len(text) <= maxReasonBytes {
		return text
	}
	cut := maxReasonBytes
	for !utf8.RuneStart(text[cut]) {
		cut--
	}
	return text[:cut]
}
