package ids

import (
	"encoding/binary"
	"encoding/hex"
	"hash/crc32"
	"iter"
	"strconv"
	"strings"

	"github.com/edri-io/edri/event"
)

// CallsAttribute is the attribute in which the events of a history record the hashes of calls.
// Spaces separate the calls:
//
//	SEQ:HASH:NAME:INPUT    the call's number in decimal; its hash, NameSum and InputSum in hexadecimal
//
// INPUT may be absent. The word CountsUndecoded may stand first.
const CallsAttribute = "callids"

// CountsUndecoded says that, from this event on, the history counts the values that the code could not decode.
const CountsUndecoded = "decoded"

// One attribute has at most MaxRecordedCalls, which take at most MaxRecordedBytes.
const (
	MaxRecordedCalls = 1000
	MaxRecordedBytes = 80*MaxRecordedCalls + len(CountsUndecoded)
)

// RecordedCall is a call of a run's code, as the history records it.
type RecordedCall struct {
	Seq  uint64
	Hash Hash
	// Name is the NameSum. It shows whether new code makes another call with this number.
	Name uint32
	// Input is the InputSum; 0: it is not recorded.
	Input uint64
}

// InputSum shortens a CallDigest. It shows whether new code passes another input.
func InputSum(digest Hash) uint64 { return binary.BigEndian.Uint64(digest[:]) }

// NameSum returns the checksum of a call's name.
func NameSum(name string) uint32 { return crc32.ChecksumIEEE([]byte(name)) }

// FormatCalls returns the value of CallsAttribute.
func FormatCalls(calls []RecordedCall) string {
	b := make([]byte, 0, 128)
	for i, c := range calls {
		if i > 0 {
			b = append(b, ' ')
		}
		b = strconv.AppendUint(b, c.Seq, 10)
		b = hex.AppendEncode(append(b, ':'), c.Hash[:])
		b = strconv.AppendUint(append(b, ':'), uint64(c.Name), 16)
		if c.Input != 0 {
			b = strconv.AppendUint(append(b, ':'), c.Input, 16)
		}
	}
	return string(b)
}

// ValidCalls reports whether text can be the value of CallsAttribute.
func ValidCalls(text string) bool {
	for field := range strings.SplitSeq(text, " ") {
		if _, ok := parseCall(field); !ok && field != CountsUndecoded {
			return false
		}
	}
	return len(text) <= MaxRecordedBytes
}

// CallsOf returns the calls that an event of a history records.
func CallsOf(e *event.Event) iter.Seq[RecordedCall] { return ParseCalls(callsText(e)) }

// BeginsCounting reports whether an event of a history has the word CountsUndecoded.
func BeginsCounting(e *event.Event) bool { return strings.HasPrefix(callsText(e), CountsUndecoded) }

func callsText(e *event.Event) string {
	if value, ok := e.Extensions[CallsAttribute]; ok {
		return value.String()
	}
	return ""
}

// ParseCalls is the inverse of FormatCalls. It skips invalid calls.
func ParseCalls(text string) iter.Seq[RecordedCall] {
	return func(yield func(RecordedCall) bool) {
		for field := range strings.FieldsSeq(text) {
			if c, ok := parseCall(field); ok && !yield(c) {
				return
			}
		}
	}
}

func parseCall(field string) (RecordedCall, bool) {
	seqText, rest, ok := strings.Cut(field, ":")
	if !ok {
		return RecordedCall{}, false
	}
	hashText, rest, _ := strings.Cut(rest, ":")
	nameText, inputText, hasInput := strings.Cut(rest, ":")
	if !hasInput {
		inputText = "0"
	}
	input, inputErr := strconv.ParseUint(inputText, 16, 64)
	seq, seqErr := strconv.ParseUint(seqText, 10, 64)
	name, nameErr := strconv.ParseUint(nameText, 16, 32)
	hash, ok := Parse(hashText)
	return RecordedCall{seq, hash, uint32(name), input}, ok && seqErr == nil && nameErr == nil && inputErr == nil
}
