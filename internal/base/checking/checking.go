package checking

import (
	"context"
	"os"
	"sync"
	"syscall"
	"time"
)

// Env names the environment variable that has a program replay the histories in a folder.
const Env = "EDRI_WORKFLOW_CHECK"

// URLEnv names the environment variable that has the SDKs of other languages use one node alone:
// the temporary node that replays the histories.
const URLEnv = "EDRI_WORKFLOW_CHECK_URL"

// Folder returns the folder of the histories to replay; empty: the program is to work.
func Folder() string { return os.Getenv(Env) }

// On reports whether the program only replays histories.
func On() bool { return Folder() != "" }

// stopWithin is how long the program may take to end by itself.
const stopWithin = 5 * time.Second

// program ends the process when no more is to be replayed.
type program struct {
	stop func()

	mu        sync.Mutex
	replaying int
	end       *time.Timer // nil: none is set
}

var this = program{stop: stop}

// startWithin is how long a program under `edri workflow check` has to start its first runner. Then the process exits.
const startWithin = time.Minute

func init() {
	if On() {
		this.expect(startWithin)
	}
}

// Check tells a runner to replay the histories in a folder instead of working.
type Check struct {
	Folder string
	// Hosted says that the code is in another process, whose host this process is.
	Hosted  bool
	program *program
}

type checkKey struct{}

// Into returns a context with which runners make this check.
func (c *Check) Into(ctx context.Context) context.Context {
	return context.WithValue(ctx, checkKey{}, c)
}

// NewHosted returns the check of a program in another language. stop ends that program.
func NewHosted(folder string, stop func()) *Check { return &Check{folder, true, &program{stop: stop}} }

// Of returns the check that ctx or the environment asks for; nil: the runner is to work.
func Of(ctx context.Context) *Check {
	if c, ok := ctx.Value(checkKey{}).(*Check); ok {
		return c
	}
	if On() {
		return &Check{Folder: Folder(), program: &this}
	}
	return nil
}

// Begin notes that a replay begins.
func (c *Check) Begin() { c.program.begin() }

// Done notes that a replay is over, and ends the program unless another is under way, or
// begins within the time.
func (c *Check) Done(within time.Duration) { c.program.done(within) }

func (p *program) expect(within time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.replaying == 0 {
		p.end = time.AfterFunc(within, p.stop)
	}
}

func (p *program) begin() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.replaying++
	if p.end != nil {
		p.end.Stop()
	}
}

func (p *program) done(within time.Duration) {
	p.mu.Lock()
	p.replaying--
	p.mu.Unlock()
	p.expect(within)
}

// stop ends the program as its operator would, and then by force.
func stop() {
	if p, err := os.FindProcess(os.Getpid()); err == nil && p.Signal(syscall.SIGTERM) == nil {
		time.Sleep(stopWithin)
	}
	os.Exit(1)
}
