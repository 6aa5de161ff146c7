package workflows

import (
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
	"github.com/edri-io/edri/workflows/internal/errortext"
	"github.com/edri-io/edri/workflows/internal/jsonvalue"
)

// The cluster enforces these limits. The worker checks them first, so that it can return an error to the
// workflow's code. If the cluster refused the worker's whole commit, the run would be blocked.
const (
	// maxPayload limits an input or a result. It leaves room for the other fields in the event's data.
	maxPayload = event.MaxDataBytes - 4096
	// maxMemo and maxAttributes limit a run's memo (its JSON metadata) and search attributes. They leave
	// room for the input when the run continues as new.
	maxMemo       = 32 << 10
	maxAttributes = 32 << 10
	// maxMessage and maxDetails limit the size of an error's message and of its details, in bytes.
	maxMessage = 16 << 10
	maxDetails = 256 << 10
	// maxRunID limits a run's ID. It leaves room for the prefix in the name of the run's stream.
	maxRunID = 200
	// maxNote limits a human-readable text, such as the reason for a cancel.
	maxNote = 8 << 10

	minRequestTimeout = time.Millisecond
	maxRequestTimeout = 30 * 24 * time.Hour
	maxTimer          = 100 * 365 * 24 * time.Hour
)

// note converts s to a single line of at most maxNote bytes.
func note(s string) string {
	s = strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, s)
	return errortext.Cut(s, maxNote)
}

// check returns an error if the cluster would refuse the start.
func (s *Start) check() error {
	if err := checkRunID(s.ID); err != nil {
		return err
	}
	err := event.CheckName("type of a run", s.Type)
	if err == nil {
		err = event.CheckName("source of the events of a run", sourceOf(s.Type))
	}
	if err == nil {
		err = event.CheckText("cause", s.Cause, ids.MaxCauseBytes)
	}
	switch {
	case err != nil:
		return refusal(err)
	case !s.Reuse.known():
		return invalid("reuse of run %s: there is no policy %q", s.ID, s.Reuse)
	case !s.Conflict.known():
		return invalid("conflict of run %s: there is no policy %q", s.ID, s.Conflict)
	case s.Delay < 0 || s.Delay > maxTimer:
		return invalid("delay of run %s: %v is not within 0 and 100 years", s.ID, s.Delay)
	case s.Timeout < 0 || s.Timeout > maxTimer:
		return invalid("timeout of run %s: %v is not within 0 and 100 years", s.ID, s.Timeout)
	case s.Priority < 0 || s.Priority > lowestPriority:
		return invalid("priority of run %s: %d is not within 1 and %d", s.ID, s.Priority, lowestPriority)
	}
	return s.checkRoom()
}

func checkRunID(id string) error {
	err := event.CheckName("id of a run", id)
	if err == nil && len(id) > maxRunID {
		err = event.TooLarge("id of a run in bytes", int64(len(id)), maxRunID)
	}
	if err != nil {
		return refusal(err)
	}
	return nil
}

func (p ReusePolicy) known() bool {
	return p == "" || p == ReuseAlways || p == ReuseIfFailed || p == ReuseNever
}

func (p ConflictPolicy) known() bool {
	return p == "" || p == ConflictFail || p == ConflictUse || p == ConflictTerminate
}

func (p ClosePolicy) known() bool {
	return p == CloseTerminate || p == CloseCancel || p == CloseAbandon
}

// checkRoom returns an error if a cluster would refuse a start as too large.
func (s *Start) checkRoom() error {
	var attributes []byte
	if err := CheckAttributes(s.Attributes); err != nil {
		return refusal(err)
	}
	if len(s.Attributes) > 0 {
		var err error
		if attributes, err = encode("attributes of workflow "+s.Type, s.Attributes); err != nil {
			return err
		}
	}
	switch size := len(s.Input) + len(s.Memo) + len(attributes); {
	case len(s.Memo) > maxMemo:
		return tooLarge("memo of workflow "+s.Type, len(s.Memo), maxMemo)
	case len(attributes) > maxAttributes:
		return tooLarge("attributes of workflow "+s.Type, len(attributes), maxAttributes)
	case size > maxPayload:
		return tooLarge("input, memo and attributes of workflow "+s.Type, size, maxPayload)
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

// bounded returns the error, shortened to fit into an event. Details that are not valid JSON become a JSON string.
func (e *Error) bounded() *Error {
	if e != nil && len(e.Details) > 0 && !jsonvalue.Valid(e.Details) {
		quoted := *e
		quoted.Details = mustMarshal(string(e.Details))
		e = &quoted
	}
	if e == nil || len(e.Type) <= event.MaxNameBytes && len(e.Message) <= maxMessage && len(e.Details) <= maxDetails {
		return e
	}
	made := *e
	made.Type, made.Message = errortext.Cut(e.Type, event.MaxNameBytes), errortext.Cut(e.Message, maxMessage)
	if len(e.Details) > maxDetails {
		// Only toRecorded mentions the loss, because a replay must make the same message as earlier releases.
		made.Details, made.droppedBytes = nil, len(e.Details)
	}
	return &made
}
