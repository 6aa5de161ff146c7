package managers

import (
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/worker/foreign"
)

// The protocol between this process and a worker process is described, for those who
// write workers, in docs/guides/protocols/worker-protocol.md. A message is a line: a JSON object with
// one member, whose name is its kind.
const (
	protocolVersion = 1
	// maxLineBytes is the longest line that a worker may write.
	maxLineBytes = 8 << 20

	minHeartbeat = 100 * time.Millisecond
	maxHeartbeat = time.Hour
)

// hostMessage is a message to a worker.
type hostMessage struct {
	Hello   *hostHello      `json:"hello,omitempty"`
	Deliver *deliverMessage `json:"deliver,omitempty"`
	Value   *valueMessage   `json:"value,omitempty"`
	Frame   *frameMessage   `json:"frame,omitempty"`
	End     *hostEnd        `json:"end,omitempty"`
	Window  *windowMessage  `json:"window,omitempty"`
	Abort   *abortMessage   `json:"abort,omitempty"`
	Ping    *struct{}       `json:"ping,omitempty"`
	Stop    *struct{}       `json:"stop,omitempty"`
}

type hostHello struct {
	Protocol     int    `json:"protocol"`
	Subscription string `json:"subscription"`
	Instance     int    `json:"instance"`    // from 0
	Concurrency  int    `json:"concurrency"` // as many deliveries at a time
	Tunnels      int    `json:"tunnels,omitempty"`
}

// abortMessage ends a delivery on a socket.
type abortMessage struct {
	ID uint64 `json:"id"`
}

type deliverMessage struct {
	ID       uint64 `json:"id"`
	Attempt  int    `json:"attempt"`
	EffectID string `json:"effectId"`
	// TimeoutMs is in how many milliseconds the process is ended if it has not
	// answered.
	TimeoutMs int64 `json:"timeoutMs,omitempty"`
	// Deadline is when the caller of a request stops waiting; see Delivery.Deadline.
	Deadline string `json:"deadline,omitempty"`
	// Generation is only on a socket, and only if starts may have a cause.
	Generation uint64 `json:"generation,omitempty,string"`
	// Progress is only on a socket. It says that the host takes the message progress.
	Progress bool `json:"progress,omitempty"`
	// MayDecline is only on a socket. It says that the host takes a nak with Declined.
	MayDecline bool `json:"mayDecline,omitempty"`
	// Subscription is only on a socket.
	Subscription string          `json:"subscription,omitempty"`
	Tunnel       *tunnelMessage  `json:"tunnel,omitempty"`
	Files        []fileMessage   `json:"files,omitempty"`
	Event        json.RawMessage `json:"event"`
}

// encode returns the line of a message.
func (m hostMessage) encode() ([]byte, error) {
	var line bytes.Buffer
	e := json.NewEncoder(&line)
	e.SetEscapeHTML(false)
	if err := e.Encode(m); err != nil {
		return nil, fmt.Errorf("encode message to worker: %w", err)
	}
	return line.Bytes(), nil
}

func newDeliver(id uint64, d *Delivery, timeout time.Duration) hostMessage {
	m := &deliverMessage{
		ID: id, Attempt: d.Attempt, EffectID: d.EffectID(),
		TimeoutMs: timeout.Milliseconds(), Event: d.Recorded.AppendJSON(nil),
	}
	if !d.Deadline.IsZero() {
		m.Deadline = d.Deadline.UTC().Format(time.RFC3339Nano)
	}
	return hostMessage{Deliver: m}
}

// workerMessage is a message from a worker; one field is set.
type workerMessage struct {
	Hello     *workerHello `json:"hello"`
	Ack       *workerAck   `json:"ack"`
	Nak       *workerEnd   `json:"nak"`
	Park      *workerEnd   `json:"park"`
	Skip      *workerEnd   `json:"skip"`
	Get       *workerGet   `json:"get"`
	Heartbeat *struct{}    `json:"heartbeat"`

	Frame  *frameMessage    `json:"frame"`
	End    *workerTunnelEnd `json:"end"`
	Window *windowMessage   `json:"window"`
	Commit *workerCommit    `json:"commit"`
}

type workerHello struct {
	Protocol int    `json:"protocol"`
	Name     string `json:"name"`
	// Concurrency is how many deliveries it takes at a time; 0: one.
	Concurrency int `json:"concurrency"`
	// HeartbeatMs is for how long it is silent at most; 0: as long as it likes.
	HeartbeatMs int64 `json:"heartbeatMs"`
	// Answers are types of requests that it answers though they are not recorded.
	Answers []string `json:"answers"`
	// Tunnels is how many tunnels it serves at a time, beside its deliveries.
	Tunnels int `json:"tunnels"`
	// CompareReplies is accepted and has no effect, because the replies of a kept tunnel's retry are always compared.
	CompareReplies bool `json:"compareReplies"`
}

func (h *workerHello) check() error {
	heartbeat := time.Duration(h.HeartbeatMs) * time.Millisecond
	switch {
	case h.Protocol != protocolVersion:
		return fmt.Errorf("hello: protocol %d is not supported, want %d", h.Protocol, protocolVersion)
	case h.Concurrency < 0 || h.Concurrency > maxConcurrency:
		return fmt.Errorf("hello: concurrency %d is not within 1 and %d", h.Concurrency, maxConcurrency)
	case h.Tunnels < 0 || h.Tunnels > maxTunnels:
		return fmt.Errorf("hello: tunnels %d is not within 0 and %d", h.Tunnels, maxTunnels)
	case h.HeartbeatMs != 0 && (h.HeartbeatMs > maxHeartbeat.Milliseconds() || heartbeat < minHeartbeat):
		return fmt.Errorf("hello: heartbeatMs %d is not within %d and %d", h.HeartbeatMs, minHeartbeat.Milliseconds(), maxHeartbeat.Milliseconds())
	}
	for _, typ := range h.Answers {
		if err := event.CheckName("hello: type in answers", typ); err != nil {
			return err
		}
	}
	return nil
}

type workerAck struct {
	ID      uint64          `json:"id"`
	Append  []workerAppend  `json:"append"`
	Put     []workerPut     `json:"put"`
	Delete  []workerDelete  `json:"delete"`
	Start   []workerStart   `json:"start"`
	Signal  []workerSignal  `json:"signal"`
	Respond json.RawMessage `json:"respond"`
	HTTP    *Reply          `json:"http"`
	// Ops are only on a socket.
	Ops json.RawMessage `json:"ops"`
}

type workerAppend struct {
	Stream   name            `json:"stream"`
	Expected expectedJSON    `json:"expected"`
	Event    json.RawMessage `json:"event"`
	At       time.Time       `json:"at"`
	// CheckOnly makes the item a StreamCheck.
	CheckOnly bool `json:"checkOnly"`
	// Cancel makes the item a DelayedID.
	Cancel  *workerCancel `json:"cancel"`
	DelayMs foreign.Ms    `json:"delayMs"`
}

// workerEnd is a nak, a park or a skip.
type workerEnd struct {
	ID      uint64 `json:"id"`
	Reason  string `json:"reason"`
	DelayMs int64  `json:"delayMs"`
	// Declined is only for a nak on a socket. It says that the handler was not called, so the attempt does not count.
	Declined bool `json:"declined"`
}

// name is a string by which something is found again. encoding/json replaces bytes that are
// not Unicode text, so that two names would become one: such a name is noName.
type name string

// noName is a name that check refuses.
const noName name = "\xff"

func (n *name) UnmarshalJSONFrom(d *jsontext.Decoder) error {
	if d.PeekKind() != jsontext.KindString {
		return jsonv2.UnmarshalDecode(d, (*string)(n)) // its error has the field's path
	}
	b, err := d.ReadValue()
	if err != nil {
		return err
	}
	var text string
	if err := json.Unmarshal(b, &text); err != nil {
		return err
	}
	*n = name(text)
	if event.CheckJSONText(b) != nil {
		*n = noName
	}
	return nil
}

// checkNames refuses names that are not Unicode text.
func checkNames(names ...name) error {
	if slices.Contains(names, noName) {
		return event.Errorf(event.CodeInvalid, "the name of a stream, bucket, key or run is not Unicode text")
	}
	return nil
}

// expectedJSON is "any", "exists", or a revision as a number or a string; absent: any.
type expectedJSON struct {
	set   bool
	value event.Expected
}

func (x *expectedJSON) UnmarshalJSON(b []byte) (err error) {
	if string(b) == "null" {
		return nil
	}
	text := string(b)
	if b[0] == '"' {
		if err := json.Unmarshal(b, &text); err != nil {
			return err
		}
	}
	x.value, err = event.ParseExpected(text)
	x.set = true
	return err
}

func (x expectedJSON) orAny() event.Expected {
	if !x.set {
		return event.ExpectAny
	}
	return x.value
}

// decodeMessage reads a line of a worker.
func decodeMessage(line []byte) (workerMessage, error) {
	var m workerMessage
	d := json.NewDecoder(bytes.NewReader(line))
	d.DisallowUnknownFields()
	if err := d.Decode(&m); err != nil {
		if errors.Is(err, io.EOF) {
			err = errors.New("it is empty")
		}
		return m, err
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return m, errors.New("something follows the object")
	}
	set := 0
	for _, is := range []bool{
		m.Hello != nil, m.Ack != nil, m.Nak != nil, m.Park != nil, m.Skip != nil, m.Get != nil, m.Heartbeat != nil,
		m.Frame != nil, m.End != nil, m.Window != nil, m.Commit != nil,
	} {
		if is {
			set++
		}
	}
	if set != 1 {
		return m, fmt.Errorf("it has %d members, want one of hello, ack, nak, park, skip, get, heartbeat, frame, end, window, commit", set)
	}
	if m.Window != nil {
		return m, m.Window.check()
	}
	return m, nil
}
