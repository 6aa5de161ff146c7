package managers

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/event"
)

// Bounds and defaults of a Process.
const (
	DefaultHelloTimeout = 10 * time.Second
	DefaultStopGrace    = 5 * time.Second

	maxInstances = 256
	maxWait      = 10 * time.Minute
)

// Process is a worker that is a program of any language, which speaks the protocol of
// docs/guides/protocols/worker-protocol.md on its standard input and output.
type Process struct {
	// Command is the program and its arguments; without a slash the program is
	// looked for in PATH.
	Command []string
	// Env has NAME=VALUE, added to the environment of this process.
	Env []string
	// Dir is the working folder; default that of this process.
	Dir string
	// Instances is how many processes run; default 1, at most 256.
	Instances int
	// Concurrency is the maximum number of events that one process handles at a time; 0: the number
	// in its hello message.
	Concurrency int
	// HelloTimeout is how long a process may take to say hello; default 10 s.
	HelloTimeout time.Duration
	// StopGrace is how long a process has to exit after it is asked to; default 5 s. Then it gets
	// SIGTERM. After another StopGrace, its process group gets SIGKILL.
	StopGrace time.Duration
}

// processRoute is a process and the types that it handles.
type processRoute struct {
	process Process
	types   []string // none: all that have no other handler
}

// HandleProcess makes a process the handler of the given event types. Without types, it handles all
// events that have no other handler. An empty list that is not nil is invalid. Call it before
// Run. If the registration is invalid, Run returns the error.
func (m *Manager) HandleProcess(p Process, types ...string) {
	p, err := p.normalised()
	if err != nil {
		m.note(err)
		return
	}
	if types != nil && len(types) == 0 {
		m.note(event.Errorf(event.CodeInvalid, "HandleProcess got an empty list of types; to handle all types, pass no list"))
		return
	}
	if _, all := m.types(); all && len(types) == 0 {
		m.note(event.Errorf(event.CodeInvalid, "two processes have no event types; only one can handle all other types"))
		return
	}
	route := processRoute{process: p}
	for _, typ := range types {
		if slices.Contains(route.types, typ) || !m.claim(typ) {
			m.note(event.Errorf(event.CodeInvalid, "type %q has two handlers; register only one", typ))
			return
		}
		route.types = append(route.types, typ)
	}
	m.processes = append(m.processes, route)
}

// NewProcessWorker returns a manager whose only handler is a process. The process gets all events
// that Config.Subscription.Filter selects.
func NewProcessWorker(name string, cfg Config, p Process) (*Manager, error) {
	m, err := New(name, cfg)
	if err != nil {
		return nil, err
	}
	m.HandleProcess(p)
	return m, m.err
}

func (p Process) normalised() (Process, error) {
	p.Instances = cmp.Or(p.Instances, 1)
	p.HelloTimeout = cmp.Or(p.HelloTimeout, DefaultHelloTimeout)
	p.StopGrace = cmp.Or(p.StopGrace, DefaultStopGrace)
	switch {
	case len(p.Command) == 0 || p.Command[0] == "":
		return p, event.Errorf(event.CodeInvalid, "the process has no command; give the program to run")
	case p.Instances < 0 || p.Instances > maxInstances:
		return p, event.Errorf(event.CodeInvalid, "instances %d must be between 1 and %d", p.Instances, maxInstances)
	case p.Concurrency < 0 || p.Concurrency > maxConcurrency:
		return p, event.Errorf(event.CodeInvalid, "concurrency %d of a process must be between 0 and %d", p.Concurrency, maxConcurrency)
	case p.HelloTimeout < 0 || p.HelloTimeout > maxWait:
		return p, event.Errorf(event.CodeInvalid, "hello timeout %v must be between 0 and %v", p.HelloTimeout, maxWait)
	case p.StopGrace < 0 || p.StopGrace > maxWait:
		return p, event.Errorf(event.CodeInvalid, "stop grace %v must be between 0 and %v", p.StopGrace, maxWait)
	}
	for _, v := range slices.Concat(p.Command, p.Env, []string{p.Dir}) {
		if strings.ContainsRune(v, 0) {
			return p, event.Errorf(event.CodeInvalid, "%q: has a zero byte", v)
		}
	}
	for _, v := range p.Env {
		if name, _, ok := strings.Cut(v, "="); !ok || name == "" {
			return p, event.Errorf(event.CodeInvalid, "environment %q: is not NAME=VALUE", v)
		}
	}
	return p, nil
}

// name is how the process is called in logs.
func (p *Process) name() string { return filepath.Base(p.Command[0]) }
