package tunnel

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/edri/internal/payload"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/schema"
)

type callerTunnel = client.Tunnel[schema.Message, schema.Message]

// tunnelOpenFlags are the flags of tunnel open.
type tunnelOpenFlags struct {
	payload.EventFlags
	options client.TunnelOptions
	lines   bool
	// restarts: a restart of the answer is printed, and is no error.
	restarts bool
}

func openCommand(a *app.App) *cobra.Command {
	var f tunnelOpenFlags
	cmd := &cobra.Command{
		Use:   "open --type TYPE",
		Short: "Open a tunnel and join standard input and output to it",
		Long: `Open a tunnel, send standard input to its handler, and print the handler's messages. The
command exits when the handler finishes. If the tunnel breaks, the command fails, so treat
the output as complete only if the exit code is 0. JSON output has an object for each
message, with its number.

Interrupting the command closes the tunnel, unless you opened the tunnel with --key. To
reconnect to a tunnel with a key, run the same command again. If the tunnel stores its
messages (--kept), the command prints them from the beginning, or after the message number
in --after. Input from a file or a pipe continues where it stopped, so it must begin with
the earlier input. Otherwise the command fails. Input that you type is added to the earlier
input. To reconnect without input, use </dev/null.

A live tunnel stores no input, so only a file can continue it. Make sure that it is the same
file.

If a retried handler takes back a part of its answer, the command fails. With --restarts and
JSON output, it prints an object such as {"restart":{"count":2}} instead, which means that
you must discard the last two messages.`,
		Example: `  edri tunnel open --type file.store --subject report.pdf <report.pdf
  edri tunnel open --type chat.session --kept --lines --key "$(cat chat.key)"`,
		Args: cobra.NoArgs,
	}
	f.EventFlags.Register(cmd)
	flags := cmd.Flags()
	flags.BoolVar(&f.options.Kept, "kept", false, "store the messages, so that the tunnel outlives its handler and its caller; for a registered type, the type's definition decides instead")
	flags.StringVar(&f.options.Key, "key", "", "a secret of 16 to 256 bytes with which you can reconnect to the tunnel; default a random one")
	flags.Uint64Var(&f.options.After, "after", 0, "with --key: print only the messages after this number")
	flags.BoolVar(&f.lines, "lines", false, linesUsage)
	flags.BoolVar(&f.restarts, "restarts", false, "with JSON output: go on if the handler's answer starts again")
	flagvalue.DurationVar(flags, &f.options.Timeout, "within", client.DefaultRequestTimeout, "how long to wait for the first handler")
	cmd.RunE = a.Action(func(ctx context.Context, _ []string) error {
		switch {
		case f.DataFile == "-":
			return cli.Usagef("--data-file -: standard input goes into the tunnel; give the data with --data or in a file")
		case f.options.After > 0 && f.options.Key == "":
			return cli.Usagef("--after needs the --key of a tunnel")
		case f.restarts && a.Output == output.Text:
			return cli.Usagef("--restarts needs JSON output, because printed text cannot be taken back; add -o jsonl")
		case f.options.Timeout < time.Millisecond:
			return cli.Usagef("--within %s: must be at least 1ms", event.FormatDays(f.options.Timeout))
		}
		f.HasData = cmd.Flags().Changed("data")
		e, err := payload.EventFrom(a, f.EventFlags)
		if err != nil {
			return err
		}
		return openTunnel(ctx, a, e, f)
	})
	return cmd
}

func openTunnel(ctx context.Context, a *app.App, e event.Event, f tunnelOpenFlags) error {
	c, err := a.ConnectToStay()
	if err != nil {
		return err
	}
	defer c.Close()
	// A closed output must end the tunnel, and not only this process.
	pipe := make(chan os.Signal, 1)
	signal.Notify(pipe, syscall.SIGPIPE)
	defer signal.Stop(pipe)

	// The tunnel outlives an interrupt, so that it can be closed.
	life, end := context.WithCancelCause(context.WithoutCancel(ctx))
	defer end(nil)
	f.options.Stream = f.Stream
	if !f.lines {
		f.options.Input = restOfFile(a.Stdin)
	}
	opening := context.AfterFunc(ctx, func() { end(context.Cause(ctx)) })
	late := time.AfterFunc(a.Timeout, func() { end(app.ErrTookTooLong) })
	t, err := client.OpenTunnelEvent(life, c, e, f.options)
	opening()
	late.Stop()
	if err != nil {
		return app.TooLong(life, err)
	}
	a.Logger().Debug("tunnel is open", "id", t.ID(), "kept", t.Kept())

	// A read or write of a terminal or pipe cannot be ended. So these goroutines end with the process.
	failed, printed := make(chan error, 1), make(chan error, 1)
	checked := make(chan struct{})
	inputIsUsed := sync.OnceFunc(func() { close(checked) })
	if f.options.Input != nil || !t.Existed() || output.OnTerminal(a.Stdin) {
		inputIsUsed()
	}
	if f.options.Input == nil {
		go func() {
			if err := sendInput(life, a, c, t, f.lines, inputIsUsed); err != nil {
				failed <- err
				return
			}
			inputIsUsed()
		}()
	}
	go func() {
		err := printTunnel(a, t, f)
		if err == nil {
			// The answer may be that to another input. A slow input looks like an idle one, so the command must wait.
			idle := time.AfterFunc(time.Second, func() {
				a.Note("waiting for input to compare with the tunnel's; to reconnect without input, add </dev/null")
			})
			<-checked
			idle.Stop()
		}
		printed <- err
	}()
	select {
	case err = <-printed:
	case err = <-failed:
	case <-ctx.Done():
		err = context.Cause(ctx)
	}
	if err != nil && f.options.Key == "" {
		late.Reset(a.Timeout)
		defer late.Stop()
		_ = t.Abort() // the input may be incomplete; if this fails, the cluster ends the tunnel later
	}
	return err
}

// restOfFile returns the unread part of a regular file, which a tunnel can send again to another
// handler. It returns nil for any other input. Files of /proc have content, but the size 0.
func restOfFile(in io.Reader) io.ReaderAt {
	file, ok := in.(*os.File)
	if !ok {
		return nil
	}
	info, err := file.Stat()
	if err != nil || !info.Mode().IsRegular() || info.Size() == 0 {
		return nil
	}
	at, err := file.Seek(0, io.SeekCurrent)
	if err != nil {
		return nil
	}
	return io.NewSectionReader(file, at, max(0, info.Size()-at))
}

// sendInput sends the input and ends its direction. It calls onSent for each message that the tunnel takes. It returns
// only errors of the input: the output tells how the tunnel ended.
func sendInput(ctx context.Context, a *app.App, c *client.Client, t *callerTunnel, lines bool, onSent func()) error {
	readEarlier := sync.OnceValues(func() (*earlierInput, error) {
		if !t.Existed() || output.OnTerminal(a.Stdin) {
			return &earlierInput{}, nil
		}
		return readEarlierInput(ctx, c, t, lines)
	})
	var earlier *earlierInput // nil until there is input
	var refused error
	hasSent := false
	send := func(m schema.Message) (err error) {
		if earlier, err = readEarlier(); err != nil {
			return err
		}
		m, isNew, err := earlier.skip(m)
		if !isNew {
			return err
		}
		err = t.Send(m)
		if errors.Is(err, io.ErrClosedPipe) && t.Existed() && !hasSent {
			return errOtherInput
		}
		if err == nil {
			hasSent = true
			onSent()
		}
		refused = err
		return err
	}
	var rest []byte
	var err error
	if lines {
		rest, err = sendLines(a.Stdin, send)
	} else {
		err = sendBytes(a.Stdin, send)
	}
	if len(rest) > 0 {
		err = send(lineMessage(rest))
	}
	switch {
	case err == nil && earlier != nil && len(earlier.messages) > 0:
		return errOtherInput
	case err == nil:
		_ = t.CloseSend() // fails only if the tunnel has ended
	case refused == nil || event.CodeOf(err) == event.CodeTooLarge:
		return err
	}
	return nil
}

func sendBytes(in io.Reader, send func(schema.Message) error) error {
	buffer := make([]byte, 64<<10)
	for {
		n, err := in.Read(buffer)
		if n > 0 {
			if err := send(schema.Message{Data: buffer[:n]}); err != nil {
				return err
			}
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("read input: %w", err)
		}
	}
}

// printTunnel prints the handler's messages, and returns the tunnel's outcome.
func printTunnel(a *app.App, t *callerTunnel, f tunnelOpenFlags) (err error) {
	write := func(m schema.Message) error {
		_, err := a.Stdout.Write(plain(m, f.lines))
		return output.WrapWrite(err)
	}
	if a.Output != output.Text {
		out := output.NewListWriter(a.Stdout, a.Output)
		defer func() { err = errors.Join(err, out.Close()) }()
		var failed error // of a restart's line, which the next message reports
		defer func() { err = cmp.Or(err, failed) }()
		writeJSON := func(item any) error {
			err := out.Item(nil, func(b []byte) ([]byte, error) { return output.AppendJSONLine(b, item) })
			return errors.Join(failed, err, out.Flush())
		}
		write = func(m schema.Message) error { return writeJSON(newMessageJSON(m)) }
		if f.restarts {
			t.OnRestart(func(count int) { failed = writeJSON(map[string]any{"restart": map[string]int{"count": count}}) })
		}
	}
	for m, err := range t.Receive() {
		if err == nil {
			err = write(m)
		}
		if err != nil {
			return err
		}
	}
	return t.Wait()
}

// messageJSON is a message of a tunnel as JSON. One of its last four fields is set.
type messageJSON struct {
	Number     uint64          `json:"number"`
	Data       json.RawMessage `json:"data,omitempty"`
	Text       *string         `json:"text,omitempty"`
	DataBase64 []byte          `json:"data_base64,omitzero"`
	File       json.RawMessage `json:"file,omitempty"`
}

func newMessageJSON(m schema.Message) messageJSON {
	j := messageJSON{Number: m.Number}
	switch text := utf8.Valid(m.Data); {
	case text && m.Kind == schema.MessageJSON && json.Valid(m.Data):
		j.Data = m.Data
	case text && m.Kind == schema.MessageFile && json.Valid(m.Data):
		j.File = m.Data
	case text && m.Kind == schema.MessageText:
		j.Text = new(string(m.Data))
	default:
		j.DataBase64 = append([]byte{}, m.Data...)
	}
	return j
}
