package history

import (
	"fmt"
	"strconv"
	"unicode/utf8"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/limits"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// Failure encodes a workflows.Error as JSON.
func Failure(typ, message string) []byte {
	var o jsonwrite.Object
	return o.Text("type", []byte(typ)).Text("message", []byte(message)).Done()
}

// SeqData encodes a run.Seq as JSON.
func SeqData(seq uint64) []byte {
	var o jsonwrite.Object
	return o.Number("seq", seq).Done()
}

// NoteData encodes a run.Note as JSON.
func NoteData(reason, details []byte) []byte {
	var o jsonwrite.Object
	return o.Text("reason", reason).JSON("details", details).Done()
}

// SeqOf returns the sequence number of the step, timer or other operation that a history event is about.
func SeqOf(data []byte) (seq uint64, ok bool) {
	v := jsonread.Member(data, "seq")
	if v.Kind != '0' {
		return 0, false
	}
	seq, err := strconv.ParseUint(string(v.Raw), 10, 64)
	return seq, err == nil
}

// NumberList encodes numbers as a JSON array.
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

// ChildEnd returns the kind and data of the message that tells a parent run how its child ended.
func ChildEnd(seq uint64, s rows.Status, o rows.Outcome) (kind string, data []byte) {
	kind = run.KindChildFailed
	if s == rows.StatusCompleted {
		kind = run.KindChildCompleted
	}
	var end jsonwrite.Object
	return kind, end.Number("seq", seq).Text("status", []byte(s.String())).JSON("result", o.Result).JSON("error", o.Failure).Done()
}

// RefusalData returns the JSON that tells a workflow's code why the cluster has refused an operation.
func RefusalData(seq uint64, why *event.Error) []byte {
	var data jsonwrite.Object
	return data.Number("seq", seq).JSON("error", Failure(event.OwnTypePrefix+string(why.Code), why.Message)).Done()
}

// MaxEventJSON limits the size of an event that is embedded in a history event, whose data may have 1 MiB.
const MaxEventJSON = limits.MaxPayload

// EventJSON returns an encoded event in the JSON of CloudEvents.
func EventJSON(encoded []byte) ([]byte, error) {
	e, err := event.DecodeEvent(encoded)
	if err != nil {
		return nil, fmt.Errorf("%w: event: %v", core.ErrUndecodable, err)
	}
	return e.AppendJSON(nil), nil
}

// ParentEnded is the reason that is recorded when a child is canceled or terminated because its parent has ended.
const ParentEnded = "the parent has ended"

// TookTooLong is the reason for canceling or stopping a run that has exceeded its timeout.
const TookTooLong = "the run took longer than it may"

// ParentReset is the reason for canceling a child that its parent starts again after a reset.
const ParentReset = "its parent was reset, and starts it again"

// PausedByStep is the reason that workers give when they pause a run because a step has no attempts left.
const PausedByStep = "step failed"

// Unanswered is the error message for an update that was still open when its run ended.
const Unanswered = "the run ended before it had an answer"

// maxErrorNoted is how many bytes of a step's error are kept for lists and alarms.
const maxErrorNoted = 300

// ErrorText formats a JSON-encoded workflows.Error as "TYPE: MESSAGE".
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
