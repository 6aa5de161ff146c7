package run

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/run/errortext"
)

// The cluster enforces these limits. The worker checks them first, so that it can return an error to the
// workflow's code. If the cluster refused the worker's whole commit, the run would be blocked.
const (
	// MaxPayload limits an input or a result. It leaves room for the other fields in the event's data.
	MaxPayload = event.MaxDataBytes - 4096
	// MaxMemo and MaxAttributes limit a run's memo (its JSON metadata) and search attributes. They leave
	// room for the input when the run continues as new.
	MaxMemo       = 32 << 10
	MaxAttributes = 32 << 10
	// MaxMessage and MaxDetails limit the size of an error's message and of its details, in bytes.
	MaxMessage = 16 << 10
	MaxDetails = 256 << 10
	// MaxRunID limits a run's ID. It leaves room for the prefix in the name of the run's stream.
	MaxRunID = 200
	// MaxNote limits a human-readable text, such as the reason for a cancel.
	MaxNote = 8 << 10

	MinRequestTimeout = time.Millisecond
	MaxRequestTimeout = 30 * 24 * time.Hour
	MaxTimer          = 100 * 365 * 24 * time.Hour
)

// NoteText converts s to a single line of at most MaxNote bytes.
func NoteText(s string) string {
	s = strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, s)
	return errortext.Cut(s, MaxNote)
}

// CheckStart returns an error if the cluster would refuse the start.
func CheckStart(s *Start) error {
	if err := CheckRunID(s.ID); err != nil {
		return err
	}
	err := event.CheckName("type of a run", s.Type)
	if err == nil {
		err = event.CheckName("source of the events of a run", SourceOf(s.Type))
	}
	if err == nil {
		err = event.CheckText("cause", s.Cause, ids.MaxCauseBytes)
	}
	switch {
	case err != nil:
		return Refusal(err)
	case !s.Reuse.known():
		return Invalid("reuse of run %s: there is no policy %q", s.ID, s.Reuse)
	case !s.Conflict.known():
		return Invalid("conflict of run %s: there is no policy %q", s.ID, s.Conflict)
	case s.Delay < 0 || s.Delay > MaxTimer:
		return Invalid("delay of run %s: %v is not within 0 and 100 years", s.ID, s.Delay)
	case s.Timeout < 0 || s.Timeout > MaxTimer:
		return Invalid("timeout of run %s: %v is not within 0 and 100 years", s.ID, s.Timeout)
	case s.Priority < 0 || s.Priority > LowestPriority:
		return Invalid("priority of run %s: %d is not within 1 and %d", s.ID, s.Priority, LowestPriority)
	}
	return s.checkRoom()
}

func CheckRunID(id string) error {
	err := event.CheckName("id of a run", id)
	if err == nil && len(id) > MaxRunID {
		err = event.TooLarge("id of a run in bytes", int64(len(id)), MaxRunID)
	}
	if err != nil {
		return Refusal(err)
	}
	return nil
}

func (p ReusePolicy) known() bool {
	return p == "" || p == ReuseAlways || p == ReuseIfFailed || p == ReuseNever
}

func (p ConflictPolicy) known() bool {
	return p == "" || p == ConflictFail || p == ConflictUse || p == ConflictTerminate
}

// IsChosen reports whether a program may choose the close policy.
func IsChosen(p ClosePolicy) bool {
	return p == CloseTerminate || p == CloseCancel || p == CloseAbandon
}

// checkRoom returns an error if a cluster would refuse a start as too large.
func (s *Start) checkRoom() error {
	var attributes []byte
	if err := CheckAttributes(s.Attributes); err != nil {
		return Refusal(err)
	}
	if len(s.Attributes) > 0 {
		var err error
		if attributes, err = Encode("attributes of workflow "+s.Type, s.Attributes); err != nil {
			return err
		}
	}
	switch size := len(s.Input) + len(s.Memo) + len(attributes); {
	case len(s.Memo) > MaxMemo:
		return TooLarge("memo of workflow "+s.Type, len(s.Memo), MaxMemo)
	case len(attributes) > MaxAttributes:
		return TooLarge("attributes of workflow "+s.Type, len(attributes), MaxAttributes)
	case size > MaxPayload:
		return TooLarge("input, memo and attributes of workflow "+s.Type, size, MaxPayload)
	}
	return nil
}

// CheckAttributes refuses strings that are not UTF-8. encoding/json would replace their bytes, so a search for
// the original string would not find the run.
func CheckAttributes(attributes map[string]any) error {
	for _, name := range slices.Sorted(maps.Keys(attributes)) { // sorted, so that the error is always the same
		text := reflect.ValueOf(attributes[name])
		if !utf8.ValidString(name) || text.Kind() == reflect.String && !utf8.ValidString(text.String()) {
			return event.Errorf(event.CodeInvalid, "attribute %q: %q is not UTF-8", name, fmt.Sprint(attributes[name]))
		}
	}
	return nil
}

// Bounded returns the error, shortened to fit into an event. Details that are not valid JSON become a JSON string.
func Bounded(e *Error) *Error {
	if e != nil && len(e.Details) > 0 && !(json.Valid(e.Details) && utf8.Valid(e.Details)) {
		quoted := *e
		quoted.Details = MustMarshal(string(e.Details))
		e = &quoted
	}
	if e == nil || len(e.Type) <= event.MaxNameBytes && len(e.Message) <= MaxMessage && len(e.Details) <= MaxDetails {
		return e
	}
	made := *e
	made.Type, made.Message = errortext.Cut(e.Type, event.MaxNameBytes), errortext.Cut(e.Message, MaxMessage)
	if len(e.Details) > MaxDetails {
		// Only ToRecorded mentions the loss, because a replay must make the same message as earlier releases.
		made.Details, made.droppedBytes = nil, len(e.Details)
	}
	return &made
}
