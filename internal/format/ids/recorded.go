package ids

import (
	"crypto/sha256"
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
//	=VALUE                 the sum of the input alone, in hexadecimal, for the call that follows
//
// INPUT and VALUE may be absent. VALUE is a word of its own, because older workers skip the words that they
// do not know. The word CountsUndecoded may stand first. progress.go has further words.
const CallsAttribute = "callids"

// CountsUndecoded says that, from this event on, the history counts the values that the code could not decode.
const CountsUndecoded = "decoded"

// A worker writes at most MaxRecordedCalls into one attribute, so that it fits an event. A node takes MaxRecordedBytes.
const (
	MaxRecordedCalls = 800
	MaxRecordedBytes = 80_000 + len(CountsUndecoded)
)

// RecordedCall is a call of a run's code, as the history records it.
type RecordedCall struct {
	Seq  uint64
	Hash Hash
	// Name is the NameSum. It shows whether new code makes another call with this number.
	Name uint32
	// Input is the InputSum; 0: it is not recorded.
	Input uint64
	// Value is the sum of the input alone; 0: it is not recorded. It shows whether new code has renamed a step.
	Value uint32
}

// ValuePrefix begins the word for RecordedCall.Value.
const ValuePrefix = "="

func valueSum(input []byte) uint32 {
	sum := sha256.Sum256(input)
	return max(1, binary.BigEndian.Uint32(sum[:]))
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
		if c.Value != 0 {
			b = strconv.AppendUint(append(b, ValuePrefix...), uint64(c.Value), 16)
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
		if field == CountsUndecoded || parseValue(field) != 0 || isProgressWord(field) {
			continue
		}
		if _, ok := parseCall(field); !ok {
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
		var value uint32
		for field := range strings.FieldsSeq(text) {
			c, ok := parseCall(field)
			c.Value = value
			if ok && !yield(c) {
				return
			}
			value = parseValue(field)
		}
	}
}

// parseValue returns 0 for any other word.
func parseValue(field string) uint32 {
	if text, ok := strings.CutPrefix(field, ValuePrefix); ok {
		if value, err := strconv.ParseUint(text, 16, 32); err == nil {
			return uint32(value)
		}
	}
	return 0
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
	return RecordedCall{Seq: seq, Hash: hash, Name: uint32(name), Input: input}, ok && seqErr == nil && nameErr == nil && inputErr == nil
}
