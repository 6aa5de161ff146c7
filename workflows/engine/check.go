package engine

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
)

const (
	// maxIDBytes leaves room for the prefix in the name of a run's stream.
	maxIDBytes = 200
	// maxPayload limits an input or result, which becomes the data of an event with some more.
	maxPayload = event.MaxDataBytes - 4096
	// maxMemo and maxAttributeBytes limit those of a run that continues as new, so that there is
	// room for its input. All attributes that a workflow may declare fit.
	maxMemo           = 32 << 10
	maxAttributeBytes = 32 << 10
	maxNote           = 8 << 10
	// maxWaited limits the filter and match of a wait, which are read at each event of its type.
	maxWaited = 64 << 10
	// maxAwaited is how many signals an advance names that the code waits for.
	maxAwaited  = 20
	maxDuration = int64(100 * 365 * 24 * 3600 * 1e9)
)

func invalid(format string, args ...any) *event.Error {
	return event.Errorf(event.CodeInvalid, format, args...)
}

// within says of an error where it is, and keeps its code.
func within(what string, err error) error {
	return event.Errorf(event.CodeOf(err), "%s: %v", what, err)
}

// check decodes a message within an operation, and checks it.
func check[T any](body []byte, decode func([]byte) (T, error), holds func(T) error) error {
	o, err := decode(body)
	if err != nil {
		return invalid("decode operation: %v", err)
	}
	return holds(o)
}

func checkTarget(t target) error { return checkID(t.id) }

func checkID(id []byte) error {
	if err := event.CheckName("id", id); err != nil {
		return err
	}
	if len(id) > maxIDBytes {
		return event.TooLarge("id in bytes", int64(len(id)), maxIDBytes)
	}
	return nil
}

func checkNote(what string, note []byte) error { return event.CheckText(what, note, maxNote) }

// checkJSON refuses text that is too long, or neither empty nor JSON.
func checkJSON(what string, b []byte) error {
	if len(b) > maxPayload {
		return event.TooLarge(what+" in bytes", int64(len(b)), maxPayload)
	}
	if len(b) > 0 {
		return checkText(what, b)
	}
	return nil
}

// maxNesting is how deep JSON may nest. Readers have their limits, and this JSON is put into
// other JSON before it is read.
const maxNesting = 500

// checkText refuses text unless it is JSON that every reader takes.
func checkText(what string, b []byte) error {
	r := jsonReader{rest: b}
	r.value()
	switch {
	case !utf8.Valid(b):
		return invalid("%s: is not UTF-8", what)
	case !r.ended():
		return invalid("%s: is no JSON", what)
	case r.deepest > maxNesting:
		return invalid("%s: arrays and objects nest deeper than %d", what, maxNesting)
	}
	return nil
}

// checkMembers refuses an object that apply reads, but that other readers of JSON may read
// differently: with a name that comes twice, half of a surrogate pair, or a number beyond
// float64.
func checkMembers(what string, b []byte) error {
	var err error
	names := map[string]bool{}
	object := members(b, func(name, v jsonValue) {
		text := name.text()
		switch {
		case err != nil:
		case names[text]:
			err = invalid("%s: the name %+q comes twice", what, text)
		case name.hasHalfPair() || v.kind == '"' && v.hasHalfPair():
			err = invalid("%s: %+q has half of a surrogate pair", what, text)
		case v.kind == '0' && !isFloat(v.raw):
			err = invalid("%s: the number %+q is beyond what one can be", what, text)
		}
		names[text] = true
	})
	if !object {
		return invalid("%s: is no JSON object", what)
	}
	return err
}

func isFloat(number []byte) bool {
	_, err := strconv.ParseFloat(string(number), 64)
	return err == nil
}

func checkSignal(s *signal) error {
	return cmp.Or(event.CheckName("signal", s.name), checkJSON("input", s.input))
}

func checkSignals(list []signal) error {
	if len(list) > maxUnreceived {
		return event.TooLarge("number of signals", int64(len(list)), maxUnreceived)
	}
	for i := range list {
		if err := checkSignal(&list[i]); err != nil {
			return err
		}
	}
	return nil
}

func checkDuration(what string, d int64) error {
	if d < 0 || d > maxDuration {
		return invalid("%s: %d ns is not within 0 and 100 years", what, d)
	}
	return nil
}

func checkStart(o startOp) error {
	switch {
	case o.reuse > reuseNever:
		return invalid("reuse: there is no %d", o.reuse)
	case o.conflict > conflictTerminate:
		return invalid("conflict: there is no %d", o.conflict)
	case len(o.memo) > maxMemo:
		return event.TooLarge("memo in bytes", int64(len(o.memo)), maxMemo)
	case len(o.input)+len(o.memo)+len(o.attributes) > maxPayload:
		return event.TooLarge("input, memo and attributes in bytes", int64(len(o.input)+len(o.memo)+len(o.attributes)), maxPayload)
	}
	err := cmp.Or(
		checkID(o.id), checkType(o.typ), checkJSON("input", o.input), checkJSON("memo", o.memo),
		checkAttributes(o.attributes), checkDuration("delay", o.delay), checkDuration("timeout", o.timeout),
		event.CheckText("correlation", o.correlation, event.MaxNameBytes), checkPriority(o.priority),
		event.CheckText("cause", o.cause, ids.MaxCauseBytes),
	)
	if err == nil && o.signal != nil {
		err = checkSignal(o.signal)
	}
	return err
}

func checkType(typ []byte) error {
	if err := event.CheckName("type", typ); err != nil {
		return err
	}
	return event.CheckName("source of the events of type "+string(typ), string(appendSource(nil, typ)))
}

func checkAttributes(b []byte) error {
	switch {
	case len(b) == 0:
		return nil
	case len(b) > maxAttributeBytes:
		return event.TooLarge("attributes in bytes", int64(len(b)), maxAttributeBytes)
	}
	return cmp.Or(checkText("attributes", b), checkMembers("attributes", b))
}

func checkUpdate(o updateOp) error {
	return cmp.Or(checkTarget(o.target), event.CheckName("update_id", o.updateID), event.CheckName("name", o.name), checkJSON("input", o.input))
}

func checkReset(o resetOp) error {
	switch {
	case o.revision == 0:
		return invalid("revision: is missing")
	case len(o.spawns)%spawnBytes != 0 || len(o.spawns) > maxEvents*spawnBytes:
		return invalid("spawns: are not those of a run")
	case o.drop && len(o.signals) > 0:
		return invalid("signals: are to be dropped")
	case !o.drop && o.through < o.revision:
		return invalid("through: is missing: Workflows.Reset collects the signals")
	}
	if err := checkSignals(o.signals); err != nil {
		return err
	}
	if len(o.failures) > maxEvents || len(o.children) > maxOpen {
		return invalid("failures or children: are more than a run can have")
	}
	for _, data := range o.children {
		if _, ok := seqOf(data); !ok || checkJSON("children", data) != nil {
			return invalid("children: one is not the end of a child")
		}
	}
	return cmp.Or(checkTarget(o.target), checkNote("reason", o.reason), checkJSON("attributes", o.attributes), checkPlan(o.retry))
}

func checkDefinition(d definition) error {
	switch {
	case d.version == 0:
		return invalid("version: is missing")
	case d.retentionAge < 0 || d.retentionAge > maxDuration:
		return invalid("retention_age: %d ns is not within 0 and 100 years", d.retentionAge)
	case len(d.attributes) > maxAttributes:
		return event.TooLarge("number of attributes", int64(len(d.attributes)), maxAttributes)
	}
	names := map[string]bool{}
	for _, a := range d.attributes {
		if err := checkAttributeName(string(a.name)); err != nil {
			return err
		}
		if names[string(a.name)] {
			return invalid("attributes: %s is declared twice", a.name)
		}
		names[string(a.name)] = true
	}
	switch {
	case len(d.keyAttribute) > 0 && (len(d.queue.name) == 0 || !names[string(d.keyAttribute)]):
		return invalid("key_attribute: %q needs a queue, and must be among the attributes", d.keyAttribute)
	case len(d.queue.name) > 0:
		if err := checkQueue(d.queue); err != nil {
			return err
		}
	}
	return cmp.Or(checkType(d.name), checkNote("description", d.description))
}

// reserved are the words of filters, and their names for the fields of every run.
var reserved = []string{"id", "type", "status", "started", "ended", "version", "paused", "and", "or", "not", "in", "prefix"}

func checkAttributeName(name string) error {
	ok := name != "" && len(name) <= 64 && (name[0] < '0' || name[0] > '9') &&
		strings.Trim(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_") == ""
	if !ok || slices.Contains(reserved, name) {
		return invalid("attributes: the name %q is reserved, or not letters, digits and _ with a letter first", name)
	}
	return nil
}
