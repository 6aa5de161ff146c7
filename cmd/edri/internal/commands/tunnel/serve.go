package tunnel

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"runtime"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/internal/base/procgroup"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
)

// maxTunnelEnvBytes is the most data of an opening event that a command gets. Linux allows 128 KiB
// for a variable.
const maxTunnelEnvBytes = 64 << 10

type handlerTunnel = managers.Tunnel[schema.Message, schema.Message]

// tunnelServer runs a command for each tunnel.
type tunnelServer struct {
	command []string
	lines   bool
	stderr  io.Writer
}

func serveCommand(a *app.App) *cobra.Command {
	var s tunnelServer
	var subscription string
	var tunnels int
	cmd := &cobra.Command{
		Use:   "serve --subscription NAME [flags] -- COMMAND [ARGUMENT...]",
		Short: "Run a command for each tunnel of a subscription",
		Long: `Run a command for each tunnel until interrupted. The subscription must exist. The command
reads the caller's messages from standard input and writes to the caller on standard output.
Its environment has TUNNEL_ID, TUNNEL_TYPE, TUNNEL_SUBJECT, TUNNEL_ATTEMPT and TUNNEL_DATA.

If the command exits with a nonzero status, the caller gets an error response. If a signal
kills the command, the attempt counts as failed. A tunnel that stores its messages (a kept
tunnel) then runs the command again with the whole input, and skips the output that the
caller has already received. If the output differs from that of the earlier attempt, edri
tells the caller that the answer starts again.

The variable TUNNEL_DATA holds at most 64 KiB. TUNNEL_ATTEMPT is 1 on the first attempt.

If the tunnel breaks, the command and its children get SIGTERM, and SIGKILL after 5 s.
Their standard input is not closed, so they see no end of file, and cannot mistake partial
input for complete input. If edri itself is killed, Linux kills the command, but not the
command's child processes.`,
		Example: `  edri subscriptions create digests --type file.digest
  edri tunnel serve --subscription digests -- sha256sum`,
		Args: cobra.ArbitraryArgs,
	}
	flags := cmd.Flags()
	flags.StringVar(&subscription, "subscription", "", "the subscription to consume (required)")
	flags.IntVar(&tunnels, "tunnels", 100, "maximum number of commands that run at a time")
	flags.BoolVar(&s.lines, "lines", false, linesUsage)
	flags.Bool("compare", false, "has no effect, because edri always compares a retry's output")
	_ = flags.MarkHidden("compare") // the flag is there
	cmd.RunE = a.Action(func(ctx context.Context, args []string) error {
		switch {
		case subscription == "":
			return cli.Usagef("--subscription is required")
		case len(args) == 0:
			return cli.Usagef("the command is missing: write it after --")
		case tunnels < 1:
			return cli.Usagef("--tunnels %d: must be at least 1", tunnels)
		}
		if _, err := exec.LookPath(args[0]); err != nil {
			return &cli.UsageError{Err: err} // or it would break each tunnel
		}
		s.command, s.stderr = args, a.Stderr
		return serveTunnels(ctx, a, subscription, tunnels, &s)
	})
	return cmd
}

func serveTunnels(ctx context.Context, a *app.App, subscription string, tunnels int, s *tunnelServer) error {
	c, err := a.ConnectToStay()
	if err != nil {
		return err
	}
	defer c.Close()
	host, _ := os.Hostname() // only a name for people
	m, err := managers.New(subscription, managers.Config{
		Silence:  a.Silence(),
		Existing: true, Tunnels: tunnels, Concurrency: min(tunnels, 16),
		Member: fmt.Sprintf("edri@%s:%d", host, os.Getpid()), Logger: a.WorkerLogger(),
	})
	if err != nil {
		return &cli.UsageError{Err: err}
	}
	managers.HandleTunnel(m, "", s.serve)
	if err := m.Run(ctx, c); err != nil {
		return err
	}
	return context.Cause(ctx) // of the interrupt, which is how it ends
}

// serve runs the command for one tunnel. The tunnel's output ends only after the command has
// succeeded: a killed command closes its standard output too.
func (s *tunnelServer) serve(ctx context.Context, t *handlerTunnel) error {
	d := managers.DeliveryFrom(ctx)
	if len(d.Data) > maxTunnelEnvBytes || bytes.IndexByte(d.Data, 0) >= 0 {
		return &managers.Problem{Status: http.StatusBadRequest, Title: "the command cannot get the opening event's data",
			Detail: fmt.Sprintf("use up to %d bytes without a zero byte, and send the rest through the tunnel", maxTunnelEnvBytes)}
	}
	runtime.LockOSThread() // see procgroup
	defer runtime.UnlockOSThread()
	cmd := exec.Command(s.command[0], s.command[1:]...)
	cmd.Env = append(os.Environ(), fmt.Sprint("TUNNEL_ID=", d.Position), "TUNNEL_TYPE="+d.Type,
		"TUNNEL_SUBJECT="+d.Subject, fmt.Sprint("TUNNEL_ATTEMPT=", d.Attempt), "TUNNEL_DATA="+string(d.Data))
	cmd.Stderr, cmd.SysProcAttr, cmd.WaitDelay = s.stderr, procgroup.Attributes(), time.Second
	stdin, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		return errors.Join(err, stdin.Close())
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	running, stop := context.WithCancelCause(ctx)
	exited := make(chan struct{})
	var ending sync.WaitGroup
	ending.Go(func() { endCommand(running, cmd.Process, exited, stdout) })
	go func() { // ends with the tunnel, which this function's return ends
		if err := s.feed(stdin, t); err != nil {
			stop(err)
		}
	}()
	rest, err := s.drain(stdout, t)
	if err != nil {
		stop(err)
	}
	err = cmd.Wait()
	stopped := context.Cause(running)
	close(exited)
	ending.Wait()
	stop(nil)
	if stopped != nil {
		return stopped
	}
	return s.outcome(t, cmd.ProcessState, rest, err)
}

// endCommand ends the command when ctx ends, and kills its children after it has exited.
func endCommand(ctx context.Context, p *os.Process, exited <-chan struct{}, stdout io.Closer) {
	defer procgroup.Signal(p, syscall.SIGKILL)
	select {
	case <-exited:
		return
	case <-ctx.Done():
	}
	procgroup.Signal(p, syscall.SIGTERM)
	defer stdout.Close() // a process outside the group may hold the pipe
	select {
	case <-exited:
	case <-time.After(managers.DefaultStopGrace):
	}
}

// feed writes the caller's messages to the command. It closes the command's input only at the caller's
// own end of input, so that the command cannot take a broken upload for a whole one.
func (s *tunnelServer) feed(stdin io.WriteCloser, t *handlerTunnel) error {
	for {
		m, err := t.Next() // marks nothing as read, so another attempt gets the whole input
		if errors.Is(err, io.EOF) {
			_ = stdin.Close() // it is closed already if the command has exited
			return nil
		}
		if err != nil {
			return err
		}
		_, _ = stdin.Write(plain(m, s.lines)) // a command need not read its input
	}
}

// drain sends the command's output, and returns an unfinished last line.
func (s *tunnelServer) drain(stdout io.Reader, t *handlerTunnel) (rest []byte, err error) {
	if s.lines {
		return sendLines(stdout, t.Send)
	}
	_, err = io.CopyBuffer(t.Writer(), struct{ io.Reader }{stdout}, make([]byte, 64<<10))
	return nil, err
}

// outcome ends the tunnel of a command that has ended by itself.
func (s *tunnelServer) outcome(t *handlerTunnel, state *os.ProcessState, rest []byte, waited error) error {
	if state == nil || !state.Exited() {
		return fmt.Errorf("run %s: %w", s.command[0], waited)
	}
	if len(rest) > 0 {
		if err := t.Send(lineMessage(rest)); err != nil {
			return err
		}
	}
	if state.Success() {
		return nil
	}
	if err := t.Flush(); err != nil {
		return err
	}
	return &managers.Problem{Status: http.StatusInternalServerError, Title: "the command failed", Detail: state.String()}
}
