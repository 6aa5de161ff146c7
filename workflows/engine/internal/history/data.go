package history

import (
	"fmt"
	"strconv"
	"unicode/utf8"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/limits"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// Failure is a workflows.Error.
func Failure(typ, message string) []byte {
	var o jsonwrite.Object
	return o.Text("type", []byte(typ)).Text("message", []byte(message)).Done()
}

// SeqData is a workflows.Seq.
func SeqData(seq uint64) []byte {
	var o jsonwrite.Object
	return o.Number("seq", seq).Done()
}

// NoteData is a workflows.Note.
func NoteData(reason, details []byte) []byte {
	var o jsonwrite.Object
	return o.Text("reason", reason).JSON("details", details).Done()
}

// SeqOf returns the number of the operation that an event of a history is about.
func SeqOf(data []byte) (seq uint64, ok bool) {
	v := jsonread.Member(data, "seq")
	if v.Kind != '0' {
		return 0, false
	}
	seq, err := strconv.ParseUint(string(v.Raw), 10, 64)
	return seq, err == nil
}

func NumberList(list []uint64) []byte {
	b := []byte{'['}
	for i, n := range list {
		if i > 0 {
			b = append(b, ',')
		}
		b = strconv.AppendUint(b, n, 10)
	}
	return append(b, ']')
}

// ChildEnd returns the entry that tells a run how a child ended.
func ChildEnd(seq uint64, s rows.Status, o rows.Outcome) (kind string, data []byte) {
	kind = workflows.KindChildFailed
	if s == rows.StatusCompleted {
		kind = workflows.KindChildCompleted
	}
	var end jsonwrite.Object
	return kind, end.Number("seq", seq).Text("status", []byte(s.String())).JSON("result", o.Result).JSON("error", o.Failure).Done()
}

// RefusalData is the entry that tells the code why the cluster has refused an operation.
func RefusalData(seq uint64, why *event.Error) []byte {
	var data jsonwrite.Object
	return data.Number("seq", seq).JSON("error", Failure(event.OwnTypePrefix+string(why.Code), why.Message)).Done()
}

// MaxEventJSON limits an event that becomes a part of another's data, which has 1 MiB.
const MaxEventJSON = limits.MaxPayload

// EventJSON returns an encoded event in the JSON of CloudEvents.
func EventJSON(encoded []byte) ([]byte, error) {
	e, err := event.DecodeEvent(encoded)
	if err != nil {
		return nil, fmt.Errorf("%w: event: %v", core.ErrUndecodable, err)
	}
	return e.AppendJSON(nil), nil
}

// ParentEnded is why a close policy ends a child.
const ParentEnded = "the parent has ended"

// ParentReset is why such a child is canceled.
const ParentReset = "its parent was reset, and starts it again"

// PausedByStep is the note of a run that is paused because a step has no attempt left: workers say
// so.
const PausedByStep = "step failed"

// Unanswered is the message of an update that the run has ended without.
const Unanswered = "the run ended before it had an answer"

// maxErrorNoted is how much of a step's error is noted.
const maxErrorNoted = 300

// ErrorText returns a workflows.Error in JSON as TYPE: MESSAGE.
func ErrorText(failure []byte) string {
	typ, message := jsonread.Member(failure, "type").Text(), jsonread.Member(failure, "message").Text()
	if message == "" {
		return typ
	}
	return typ + ": " + message
}

// CutText shortens a text to about maxErrorNoted bytes.
func CutText(text string) string {
	if len(text) <= maxErrorNoted {
		return text
	}
	cut := maxErrorNoted
	for cut > 0 && !utf8.RuneStart(text[cut]) {
		cut--
	}
	return text[:cut] + "…"
}
