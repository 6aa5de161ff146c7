package host_test

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"iter"
	"runtime"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows"
)

// patience is how long a test waits for a message. In a bubble it costs nothing.
const patience = 90 * time.Second

// body has the fields of all the host's messages.
type body struct {
	kind string
	line string

	Copy    uint64
	Now     int64
	Events  int
	Replay  bool
	Marks   map[string]int
	Signals []run.SignalReceived
	News    []item
	Start   *struct {
		Workflow, ID, Seed, Position, Parent, Defaults string
		Version                                        int
		Input, Memo                                    json.RawMessage
		Trace                                          bool
	}
	Early *struct {
		Copy, Seq    uint64
		Sent, Events int
		NowUs        int64
	}
	Kind, Name, Key, EffectID, Reason, Run      string
	ID                                          uint64
	Attempt                                     int
	Attach, Retry                               bool
	Input, Heartbeat, Event, Value              json.RawMessage
	Code, Message, Subscription, Text, Defaults string
}

type item struct {
	Seq    uint64
	Value  json.RawMessage
	Error  *workflows.Error
	Update *run.UpdateReceived
	Cancel *run.Note
}

// script says how an sdk behaves. Messages that it has no function for go to the test.
type script struct {
	// hello has more fields of the hello. Without it, the hello has the workflow w.
	hello string
	code  func(f *flow)
	// step returns the fields of a result; empty: the test gets the step.
	step func(b body) string
	// delay is added to each line of the SDK, and mute keeps it from pinging.
	delay time.Duration
	// gap lets the host come to rest between two lines.
	gap  time.Duration
	mute bool
}

// sdk is a small SDK, whose commands are written as JSON.
type sdk struct {
	t    *testing.T
	conn io.ReadWriteCloser
	script
	out     chan timed
	in      chan body
	skipped []body
	cut     func()

	serving sync.Mutex // a test may play a turn too

	mu     sync.Mutex
	starts int // of copies
	flows  map[uint64]*flow
}

type timed struct {
	due  time.Time
	line string
}

const workflowW = `"defaults":"0.7","instance":"i1","workflows":[{"name":"w","version":1,"attributes":{"shop":"string"}}]`

func newSDK(t *testing.T, conn io.ReadWriteCloser, sc script) *sdk {
	s := &sdk{t: t, conn: conn, script: sc, out: make(chan timed, 1<<14), in: make(chan body, 1<<10), flows: map[uint64]*flow{}}
	over := make(chan struct{})
	var tasks sync.WaitGroup
	s.cut = sync.OnceFunc(func() { close(over); _ = conn.Close(); tasks.Wait() })
	t.Cleanup(s.cut)
	tasks.Go(func() { s.read(over) })
	tasks.Go(func() { s.write(over) })
	return s
}

func (s *sdk) greet() *sdk {
	if s.hello == "" {
		s.hello = workflowW
	}
	s.say(`{"hello":{"protocol":1,%s}}`, s.hello)
	return s
}

func (s *sdk) say(format string, args ...any) {
	s.out <- timed{time.Now().Add(s.delay), fmt.Sprintf(format, args...) + "\n"}
}

func (s *sdk) write(over <-chan struct{}) {
	pings := time.NewTicker(time.Second)
	defer pings.Stop()
	if s.mute {
		pings.Stop()
	}
	for {
		next := timed{line: `{"ping":{}}` + "\n"}
		select {
		case <-over:
			return
		case <-pings.C:
		case next = <-s.out:
		}
		time.Sleep(max(s.gap, time.Until(next.due)))
		_, _ = io.WriteString(s.conn, next.line)
	}
}

func (s *sdk) read(over <-chan struct{}) {
	defer close(s.in)
	defer func() {
		for _, f := range s.flows {
			f.stop()
		}
	}()
	for lines := bufio.NewReader(s.conn); ; {
		line, err := lines.ReadBytes('\n')
		if err != nil {
			return
		}
		var m map[string]body
		if err := json.Unmarshal(line, &m); err != nil || len(m) != 1 {
			s.t.Errorf("the host wrote %.200q: %v", line, err)
		}
		for kind, b := range m {
			if b.kind = kind; s.serves(b) {
				continue
			}
			b.line = string(line)
			select {
			case s.in <- b:
			case <-over:
				return
			}
		}
	}
}

// serves handles a message by the script, and reports whether it has.
func (s *sdk) serves(b body) bool {
	s.serving.Lock()
	defer s.serving.Unlock()
	switch {
	case b.kind == "ping":
	case b.kind == "forget" && len(s.in) > cap(s.in)/2: // the test does not look at them
	case b.kind == "step" && s.step != nil:
		result := s.step(b)
		if result == "" {
			return false
		}
		s.say(`{"result":{"id":%d,%s}}`, b.ID, result)
	case s.code == nil:
		return false
	case b.kind == "turn":
		s.play(b)
	case b.kind == "look":
		s.say(`{"did":{"copy":%d,%s}}`, b.Copy, s.flows[b.Copy].look(b))
	case b.kind == "drop":
		if f := s.flows[b.Copy]; f != nil {
			f.stop()
			delete(s.flows, b.Copy)
		}
	default:
		return false
	}
	return true
}

// next returns the next message of a kind.
func (s *sdk) next(kind string) body {
	s.t.Helper()
	for late := time.After(patience); ; {
		if i := slices.IndexFunc(s.skipped, func(b body) bool { return b.kind == kind }); i >= 0 {
			b := s.skipped[i]
			s.skipped = slices.Delete(s.skipped, i, i+1)
			return b
		}
		select {
		case b, ok := <-s.in:
			if ok {
				s.skipped = append(s.skipped, b)
				continue
			}
		case <-late:
		}
		var others []string
		for _, b := range s.skipped {
			others = append(others, fmt.Sprintf("%.300s", b.line))
		}
		s.t.Fatalf("no %s came, but %s", kind, others[max(0, len(others)-10):])
	}
}

func (s *sdk) copies() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.starts
}

// flow is a copy with one coroutine. It answers each update with its input.
type flow struct {
	body   // the turn
	input  string
	trace  bool
	seq    uint64
	done   map[uint64]item
	mail   []run.SignalReceived
	cancel *run.Note
	state  string // JSON, the answer of each query
	do     []json.RawMessage
	awaits []string

	yield  func(struct{}) bool
	resume func() (struct{}, bool)
	stop   func()
}

type dropped struct{}

func (s *sdk) play(turn body) {
	if turn.Start != nil {
		f := &flow{input: string(turn.Start.Input), trace: turn.Start.Trace, done: map[uint64]item{}, state: "null"}
		f.resume, f.stop = iter.Pull(func(yield func(struct{}) bool) {
			defer func() {
				if p := recover(); p != nil && p != (dropped{}) {
					panic(p)
				}
			}()
			f.yield = yield
			s.code(f)
		})
		s.mu.Lock()
		s.flows[turn.Copy], s.starts = f, s.starts+1
		s.mu.Unlock()
	}
	f := s.flows[turn.Copy]
	f.body, f.do, f.mail = turn, []json.RawMessage{}, append(f.mail, turn.Signals...)
	f.resume()
	for _, n := range turn.News {
		switch {
		case n.Update != nil:
			f.command(`"op":"answer","id":%q,"value":%s`, n.Update.ID, n.Update.Input)
		case n.Cancel != nil:
			f.cancel = n.Cancel
		default:
			f.done[n.Seq] = n
		}
		f.resume()
	}
	did, err := json.Marshal(map[string]any{"copy": turn.Copy, "do": f.do, "awaits": f.awaits})
	if err != nil {
		s.t.Error(err)
	}
	s.say(`{"did":%s}`, did)
}

func (f *flow) look(b body) string {
	if string(b.Input) == `"bad"` {
		return fmt.Sprintf(`"error":{"type":"bad","message":"%s %s"}`, b.Kind, b.Name)
	}
	return `"value":` + f.state
}

func (f *flow) command(format string, args ...any) {
	fields := fmt.Sprintf(format, args...)
	if f.trace {
		_, _, line, _ := runtime.Caller(2)
		fields += fmt.Sprintf(`,"at":"app.go:%d"`, line)
	}
	f.do = append(f.do, json.RawMessage("{"+fields+"}"))
}

// begin makes a command that begins an operation.
func (f *flow) begin(format string, args ...any) uint64 {
	f.command(format, args...)
	f.seq++
	return f.seq
}

func (f *flow) until(cond func() bool) {
	for !cond() {
		if !f.yield(struct{}{}) {
			panic(dropped{})
		}
	}
}

// get returns the value of an operation, or the type of its error as JSON.
func (f *flow) get(seq uint64) string {
	f.until(func() bool { return f.done[seq].Seq != 0 })
	n := f.done[seq]
	delete(f.done, seq)
	switch {
	case n.Error != nil:
		return fmt.Sprintf("%q", n.Error.Type)
	case n.Value == nil:
		return "null"
	}
	return string(n.Value)
}

func (f *flow) receive(name string) string {
	is := func(s run.SignalReceived) bool { return s.Name == name }
	f.command(`"op":"peek"`)
	f.awaits = []string{name}
	f.until(func() bool { return slices.ContainsFunc(f.mail, is) })
	i := slices.IndexFunc(f.mail, is)
	input := f.mail[i].Input
	f.mail, f.awaits = slices.Delete(f.mail, i, i+1), nil
	f.command(`"op":"take","name":%q`, name)
	return string(input)
}

func (f *flow) returns(format string, args ...any) {
	f.command(`"op":"return","value":%s`, fmt.Sprintf(format, args...))
}
