package driver

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/edri-io/edri/internal/base/procgroup"
)

// program is one life of the program under test.
type program struct {
	cmd   *exec.Cmd
	ended chan struct{}
}

func startProgram(command, env []string, out io.Writer) (*program, error) {
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Env = append(slices.DeleteFunc(os.Environ(), isOfOwnCluster), env...)
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr, cmd.WaitDelay = out, out, procgroup.Attributes(), time.Second
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("run %s: %w", command[0], err)
	}
	p := &program{cmd: cmd, ended: make(chan struct{})}
	go func() {
		defer close(p.ended)
		_ = cmd.Wait() // check reads its state
	}()
	return p, nil
}

// isOfOwnCluster reports whether a variable would lead the program to the user's own cluster, or make it
// refuse the temporary node.
func isOfOwnCluster(variable string) bool {
	return strings.HasPrefix(variable, "EDRI_HOST_URL=") || strings.HasPrefix(variable, "EDRI_TLS") || strings.HasPrefix(variable, "EDRI_TOKEN")
}

// check returns an error if the program has ended.
func (p *program) check() error {
	select {
	case <-p.ended:
		return fmt.Errorf("the program ended with %v", p.cmd.ProcessState)
	default:
		return nil
	}
}

// kill ends the program and its children with SIGKILL, and waits for it.
func (p *program) kill() {
	if p.check() == nil {
		procgroup.Signal(p.cmd.Process, syscall.SIGKILL)
	}
	<-p.ended
}

// output keeps the end of the program's output, for the report of a failure.
type output struct {
	also io.Writer

	mu   sync.Mutex
	last []byte
}

func (o *output) Write(b []byte) (int, error) {
	const kept = 2000
	o.mu.Lock()
	defer o.mu.Unlock()
	o.last = append(o.last, b...)
	o.last = o.last[max(0, len(o.last)-kept):]
	return o.also.Write(b)
}

func (o *output) reset() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.last = nil
}

// excerpt returns the kept output, to be added to an error.
func (o *output) excerpt() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.last) == 0 {
		return ""
	}
	return "\nthe program's last output:\n" + strings.TrimRight(string(o.last), "\n")
}
