package host

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strings"

	"github.com/edri-io/edri/internal/worker/foreign"
	"github.com/edri-io/edri/workflows"
)

// An SDK may pass on whatever a program gives it. So a line that cannot be decoded is a mistake of the run,
// attempt or delivery that it names, and the other work of the connection goes on.

// refuse fails the work that a line names, for the error of its decoding. If the line names none, it returns that error.
func (c *conn) refuse(line []byte, why error) (answers bool, err error) {
	kind, fields := string(kindOf(line)), fieldsOf(line)
	address := fields["id"]
	if kind == "did" || kind == "crash" {
		address = fields["copy"]
	}
	var id uint64
	if json.Unmarshal(address, &id) != nil {
		return false, why
	}
	failure := &foreign.Error{Type: workflows.ErrorInvalid, Message: describeMismatch(why, kind), Final: true}
	switch kind {
	case "did":
		if text := describeBadCommand(fields["do"]); text != "" {
			failure.Message = text
		}
		// A turn reads the command, and a look the error.
		crash := []foreign.Command{{Op: "crash", Message: failure.Message}}
		more := string(fields["more"]) == "true" || bytes.HasSuffix(line, []byte(`],"more":true}}`))
		return c.did(&foreign.Did{Copy: id, Do: crash, Error: failure, More: more, Bytes: commandBytes})
	case "crash":
		return c.did(&foreign.Did{Copy: id, Stuck: &foreign.Crash{Copy: id, Message: failure.Message}, Bytes: commandBytes})
	case "result": // the function has run, and may have had effects
		result := &foreign.Result{ID: id, Error: failure, Pause: true}
		_ = json.Unmarshal(fields["earlyUs"], &result.EarlyUs) // most results lack it
		return c.result(result, len(failure.Message)), nil
	case "beat":
		c.refuseBeat(id, failure.Type, failure.Message)
		return false, nil
	case "ack", "nak", "park", "skip", "frame", "end", "commit":
		retry := kind == "nak" // otherwise a retry would repeat the work and the refusal
		if c.members != nil && c.members.Fail(id, fmt.Errorf("the handler's %s is refused: %s", kind, failure.Message), retry) {
			return false, nil
		}
	}
	return false, why
}

// fieldsOf returns the first fields of a line's message, as far as they are JSON.
func fieldsOf(line []byte) map[string]json.RawMessage {
	const maxFields = 32
	_, message, _ := bytes.Cut(line, []byte(":"))
	in := json.NewDecoder(bytes.NewReader(message))
	if first, _ := in.Token(); first != json.Delim('{') {
		return nil
	}
	fields := map[string]json.RawMessage{}
	for range maxFields {
		token, _ := in.Token()
		name, ok := token.(string)
		var value json.RawMessage
		if !ok || in.Decode(&value) != nil {
			break
		}
		fields[name] = value
	}
	return fields
}

// describeBadCommand describes the first command of a list that cannot be decoded; empty: it has none.
func describeBadCommand(list json.RawMessage) string {
	var commands foreign.List[json.RawMessage]
	_ = json.Unmarshal(list, &commands) // then the list itself is bad
	for _, raw := range commands {
		var command foreign.Command
		if err := json.Unmarshal(raw, &command); err != nil {
			call := strings.TrimSpace(fmt.Sprintf("%.20s %.200s", command.Op, command.Name))
			return call + ": " + describeMismatch(err, "")
		}
	}
	return ""
}

// describeMismatch names the field of a decoding error and the remedy, without Go's types.
func describeMismatch(err error, kind string) string {
	mismatch, ok := errors.AsType[*json.UnmarshalTypeError](err)
	if !ok {
		return fmt.Sprintf("%.300s; correct that value in the code", strings.TrimPrefix(err.Error(), "json: "))
	}
	// The path escapes the keys of a map as a JSON pointer does.
	field := strings.NewReplacer("~1", "/", "~0", "~").Replace(strings.TrimPrefix(mismatch.Field, kind+"."))
	return fmt.Sprintf("%.200s has a wrong value (%.60s): pass %s", field, mismatch.Value, describeType(mismatch.Type))
}

func describeType(t reflect.Type) string {
	switch zero := reflect.Zero(t); {
	case zero.CanUint():
		return "an integer from 0"
	case zero.CanInt():
		return "an integer"
	case zero.CanFloat():
		return "a number"
	case t.Kind() == reflect.String:
		return "a string"
	case t.Kind() == reflect.Bool:
		return "true or false"
	case t.Kind() == reflect.Slice:
		return "a list"
	}
	return "an object"
}
