package managers

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/effect"
)

// effects returns the effects of an ack. Its events need neither specversion, id nor
// source, which the manager gives them.
func (a *workerAck) effects(o origin) (Effects, error) {
	var e Effects
	for i, w := range a.Append {
		if err := w.addTo(&e, o); err != nil {
			return e, fmt.Errorf("effect %d: %w", i, err)
		}
	}
	if err := cmp.Or(a.keyEffects(&e), a.runEffects(&e)); err != nil {
		return e, err
	}
	responds := len(a.Respond) > 0 && string(a.Respond) != "null"
	if a.HTTP != nil && !responds {
		a.Respond, responds = json.RawMessage("{}"), true // without data
	}
	if responds {
		decoded, err := decodeEffect(a.Respond, o, responseIndex, o.responseType())
		if err != nil {
			return e, fmt.Errorf("response: %w", err)
		}
		if a.HTTP != nil {
			effect.AddReply(&decoded, a.HTTP)
		}
		e.Response = &decoded
	}
	return e, nil
}

// addTo adds an item of the list append to the effects.
func (w *workerAppend) addTo(e *Effects, o origin) error {
	switch {
	case w.Cancel != nil:
		return w.cancel(e)
	case w.CheckOnly:
		return w.check(e)
	}
	index := fmt.Sprint(len(e.Appends))
	decoded, err := decodeEffect(w.Event, o, index, "")
	if err != nil {
		return err
	}
	a := Append{Stream: string(w.Stream), Expected: w.Expected.orAny(), Event: decoded, At: w.At, Delay: w.DelayMs.Duration()}
	a.GeneratedID = a.IsDelayed() && decoded.ID == o.id(index)
	e.Appends = append(e.Appends, a)
	return checkNames(w.Stream)
}

func decodeEffect(raw json.RawMessage, o origin, index, typ string) (event.Event, error) {
	var members map[string]json.RawMessage
	if err := json.Unmarshal(raw, &members); err != nil || members == nil {
		return event.Event{}, event.Errorf(event.CodeInvalid, "event: is not a JSON object")
	}
	var whole strings.Builder
	separator := byte('{')
	for _, d := range [][2]string{{"specversion", "1.0"}, {"id", o.id(index)}, {"source", o.source}, {"type", typ}} {
		if _, ok := members[d[0]]; ok || d[1] == "" {
			continue
		}
		value, err := json.Marshal(d[1])
		if err != nil {
			return event.Event{}, err
		}
		fmt.Fprintf(&whole, `%c"%s":%s`, separator, d[0], value)
		separator = ','
	}
	// The worker's JSON is taken over as it is, numbers with all their digits.
	rest := bytes.TrimLeft(raw, " \t\r\n")[1:]
	if len(members) > 0 {
		whole.WriteByte(separator)
	}
	whole.Write(rest)
	return event.DecodeJSON([]byte(whole.String()))
}
