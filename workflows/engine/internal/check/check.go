package check

import (
	"strconv"
	"unicode/utf8"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/limits"
)

// Invalid returns an error with the code event.CodeInvalid.
func Invalid(format string, args ...any) *event.Error {
	return event.Errorf(event.CodeInvalid, format, args...)
}

// ID checks that id is a valid run id.
func ID(id []byte) error {
	if err := event.CheckName("id", id); err != nil {
		return err
	}
	if len(id) > limits.MaxIDBytes {
		return event.TooLarge("id in bytes", int64(len(id)), limits.MaxIDBytes)
	}
	return nil
}

// Note validates the text of a note or reason. The first argument is the field's name, for the error message.
func Note(what string, note []byte) error { return event.CheckText(what, note, limits.MaxNote) }

// JSON checks that b is empty, or is valid JSON within the size limit. The first argument is the field's name, for the
// error message.
func JSON(what string, b []byte) error {
	if len(b) > limits.MaxPayload {
		return TooLarge(what, len(b))
	}
	if len(b) > 0 {
		return Text(what, b)
	}
	return nil
}

// Text checks that b is valid JSON in UTF-8, and is not nested too deeply for other parsers.
func Text(what string, b []byte) error {
	r := jsonread.Reader{Rest: b}
	r.Value()
	switch {
	case !utf8.Valid(b):
		return Invalid("%s: is not UTF-8", what)
	case !r.Ended():
		return Invalid("%s: is no JSON", what)
	case r.Deepest > limits.MaxNesting:
		return Invalid("%s: arrays and objects nest deeper than %d", what, limits.MaxNesting)
	}
	return nil
}

// Members checks a JSON object that the state machine will read. It refuses content on which JSON parsers disagree:
// duplicate names, half of a surrogate pair, and numbers outside the range of float64.
func Members(what string, b []byte) error {
	var err error
	names := map[string]bool{}
	object := jsonread.Members(b, func(name, v jsonread.Value) {
		text := name.Text()
		switch {
		case err != nil:
		case names[text]:
			err = Invalid("%s: the name %+q comes twice", what, text)
		case name.HasHalfPair() || v.Kind == '"' && v.HasHalfPair():
			err = Invalid("%s: %+q has half of a surrogate pair", what, text)
		case v.Kind == '0' && !isFloat(v.Raw):
			err = Invalid("%s: the number %+q is beyond what one can be", what, text)
		}
		names[text] = true
	})
	if !object {
		return Invalid("%s: is no JSON object", what)
	}
	return err
}

func isFloat(number []byte) bool {
	_, err := strconv.ParseFloat(string(number), 64)
	return err == nil
}

// Duration checks that d, in nanoseconds, is between 0 and 100 years.
func Duration(what string, d int64) error {
	if d < 0 || d > limits.MaxDuration {
		return Invalid("%s: %d ns is not within 0 and 100 years", what, d)
	}
	return nil
}

// TooLarge returns the error for a value that does not fit into a history.
func TooLarge(what string, size int) error {
	e := event.TooLarge(what+" in bytes", int64(size), limits.MaxPayload)
	e.Message += "; store a large value in a blob, and pass its reference"
	return e
}
