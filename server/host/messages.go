package host

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"time"
	"unicode/utf8"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/defaults"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/worker/foreign"
)

const protocol = 1

// features names options of the protocol. The SDKs of 0.7.0 use an option only if the host names it.
var features = []string{"queues", "sends", "digests", "memo", "passSignal", "move", "defaults"}

// Limits of a hello.
const (
	maxWorkflows     = 1000
	maxVersions      = 32 // of one workflow: each has a stream to the leader
	maxSubscriptions = 100
	maxSteps         = 10_000
	maxRuns          = 20_000
	maxInstance      = 64
	maxGrace         = time.Hour
)

var errLongLine = event.Errorf(event.CodeTooLarge, "a value is so large that its line has more than %d bytes", maxLine)

// message is a line of an SDK. One field is set.
type message struct {
	Hello  *hello          `json:"hello"`
	Did    *foreign.Did    `json:"did"`
	Result *foreign.Result `json:"result"`
	Beat   *beat           `json:"beat"`
	Crash  *foreign.Crash  `json:"crash"`
	Ping   *ping           `json:"ping"`
	Bye    *struct{}       `json:"bye"`
	Move   *struct{}       `json:"move"`
	// Progress says that a handler has read a piece of an upload.
	Progress *beat `json:"progress"`
	// forMembers says that the line is one of the worker protocol, and not decoded yet.
	forMembers bool
}

type hello struct {
	Protocol      int                                `json:"protocol"`
	Name          string                             `json:"name"`
	SDK           string                             `json:"sdk"`
	Instance      string                             `json:"instance"`
	Workflows     foreign.List[foreign.Workflow]     `json:"workflows"`
	Steps         int                                `json:"steps"`
	Runs          int                                `json:"runs"`
	GraceMs       foreign.Ms                         `json:"graceMs"`
	Held          foreign.List[heldAttempt]          `json:"held"`
	Subscriptions foreign.List[foreign.Subscription] `json:"subscriptions"`
	// Defaults is the oldest release whose behavior the worker needs. An SDK of 0.7.0 sends it only if its program does.
	Defaults string `json:"defaults"`
}

type heldAttempt struct {
	Key   string     `json:"key"`
	AgeMs foreign.Ms `json:"ageMs"`
	Done  bool       `json:"done"`
}

type beat struct {
	ID      uint64          `json:"id"`
	Details json.RawMessage `json:"details"`
}

type ping struct {
	Debug bool `json:"debug"`
}

type hostHello struct {
	Protocol int      `json:"protocol"`
	Features []string `json:"features"`
	// Epoch lets an SDK notice a restore. It is empty if the cluster has no epoch, as in tests.
	Epoch string `json:"epoch,omitempty"`
}

// deleted tells the SDK that one of its subscriptions is gone, and that its other work goes on.
type deleted struct {
	Subscription string `json:"subscription"`
	Message      string `json:"message"`
}

type hostBye struct {
	Code         event.Code `json:"code,omitempty"`
	Message      string     `json:"message,omitempty"`
	Retry        bool       `json:"retry,omitempty"`
	Subscription string     `json:"subscription,omitempty"`
	Moved        bool       `json:"moved,omitempty"`
}

// decode reads a line. The message does not share its memory.
func decode(line []byte) (m message, err error) {
	if len(line) > maxLine {
		return m, errLongLine
	}
	switch kind := kindOf(line); string(kind) {
	case "ack", "commit":
		return message{forMembers: true}, foreign.CheckItems(line, 3) // the effects
	case "nak", "park", "skip", "get", "frame", "end", "window":
		return message{forMembers: true}, nil
	case "hello", "did", "result", "beat", "crash", "ping", "bye", "move", "progress":
	default:
		return m, errors.New("it is no known message")
	}
	if !utf8.Valid(line) {
		return m, errors.New("it is not UTF-8")
	}
	if err := json.Unmarshal(line, &m); err != nil {
		return m, err
	}
	set := 0
	for _, is := range []bool{m.Hello != nil, m.Did != nil, m.Result != nil, m.Beat != nil, m.Crash != nil, m.Ping != nil, m.Bye != nil, m.Move != nil, m.Progress != nil} {
		if is {
			set++
		}
	}
	if set != 1 {
		return m, fmt.Errorf("it has %d messages, and must have one", set)
	}
	return m, nil
}

// kindOf returns the name of the first field of a JSON object, or nil.
func kindOf(line []byte) []byte {
	const space = " \t\r"
	rest, isObject := bytes.CutPrefix(bytes.TrimLeft(line, space), []byte("{"))
	rest, hasField := bytes.CutPrefix(bytes.TrimLeft(rest, space), []byte(`"`))
	kind, _, ends := bytes.Cut(rest, []byte(`"`))
	if !isObject || !hasField || !ends {
		return nil
	}
	return kind
}

// check refuses a hello beyond the limits. The runner and the managers check the rest.
func (h *hello) check() error {
	versions := map[string]int{}
	for _, w := range h.Workflows {
		versions[w.Name]++
		if versions[w.Name] > maxVersions {
			return invalid("hello: workflow %.200q has more than %d versions", w.Name, maxVersions)
		}
	}
	switch {
	case h.Protocol != protocol:
		return invalid("hello: this host speaks protocol %d and not %d; upgrade edri or the SDK", protocol, h.Protocol)
	case len(h.Workflows)+len(h.Subscriptions) == 0:
		return invalid("hello: it names no workflow and no subscription")
	case len(h.Workflows) > maxWorkflows:
		return invalid("hello: %d workflows are more than %d", len(h.Workflows), maxWorkflows)
	case len(h.Subscriptions) > maxSubscriptions:
		return invalid("hello: %d subscriptions are more than %d", len(h.Subscriptions), maxSubscriptions)
	case h.Steps < 0 || h.Steps > maxSteps:
		return invalid("hello: steps %d is not within 1 and %d", h.Steps, maxSteps)
	case h.Runs < 0 || h.Runs > maxRuns:
		return invalid("hello: runs %d is not within 1 and %d", h.Runs, maxRuns)
	case h.GraceMs < 0 || h.GraceMs.Duration() > maxGrace:
		return invalid("hello: graceMs %v is not within 0 and %d", h.GraceMs, maxGrace.Milliseconds())
	case len(h.Instance) > maxInstance:
		return invalid("hello: instance has %d bytes, and may have %d", len(h.Instance), maxInstance)
	}
	return cmp.Or(h.checkDefaults(), event.CheckName("hello: name", h.Name))
}

// checkDefaults refuses a worker that needs a later release, or that would begin runs with older rules.
func (h *hello) checkDefaults() error {
	switch {
	case defaults.IsAtLeast(h.Defaults, defaults.Oldest):
		return defaults.Check(h.Defaults)
	case len(h.Workflows) > 0:
		return invalid("%s", replayrules.OldWorker)
	}
	return nil
}

func invalid(format string, args ...any) error {
	return event.Errorf(event.CodeInvalid, format, args...)
}

// byeOf returns the message that tells the SDK why its connection ends.
func byeOf(cause error) hostBye {
	if cause == errDone {
		return hostBye{}
	}
	e := event.AsError(cause)
	bye := hostBye{Code: e.Code, Message: e.Message}
	if of := (subscriptionError{}); errors.As(cause, &of) {
		bye.Subscription = of.name
	}
	switch e.Code {
	case event.CodeUnavailable, event.CodeNotLeader, event.CodeOverloaded, event.CodeDeadlineExceeded, event.CodeOutcomeUnknown,
		event.CodeNoSpace, event.CodeEpochChanged, event.CodeUnauthenticated: // the SDK may have a newer token
		bye.Retry = true
	}
	return bye
}
