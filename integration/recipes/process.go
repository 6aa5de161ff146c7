package recipes

import (
	"context"
	"os/exec"
	"strings"
	"sync"
	"syscall"

	"github.com/edri-io/edri/internal/base/procgroup"
)

// process is a command that runs in the background.
type process struct {
	output strings.Builder // may be read after kill
	kill   func()
}

// shell prepares a command. The end of ctx kills the command and its children.
func (r *Recipe) shell(ctx context.Context, line string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "bash", "-c", line)
	cmd.Dir = r.dir
	cmd.Env = r.env
	cmd.SysProcAttr = procgroup.Attributes()
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	return cmd
}

func (r *Recipe) start(line string) {
	ctx, cancel := context.WithCancel(r.t.Context())
	cmd := r.shell(ctx, line)
	p := &process{kill: sync.OnceFunc(func() {
		cancel()
		_ = cmd.Wait() // reports the kill
	})}
	cmd.Stdout = &p.output
	cmd.Stderr = &p.output
	must(r.t, cmd.Start())
	r.processes[line] = p
	r.latest = p
	r.t.Cleanup(func() {
		p.kill()
		if r.t.Failed() {
			r.t.Logf("%s printed:\n%s", line, &p.output)
		}
	})
}

// Crash sends SIGKILL to the background command that contains the words, and starts the command again.
func (r *Recipe) Crash(words string) {
	r.t.Helper()
	for line, p := range r.processes {
		if strings.Contains(line, words) {
			p.kill()
			r.start(line)
			return
		}
	}
	r.t.Fatalf("no background command contains %q", words)
}
