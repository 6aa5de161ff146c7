package output

import (
	"fmt"
	"io"
	"sync"
	"unicode"
	"unicode/utf8"

	"github.com/mattn/go-isatty"

	"github.com/edri-io/edri/internal/base/redact"
)

// OnTerminal reports whether a reader or writer is a terminal.
func OnTerminal(stream any) bool {
	f, ok := stream.(interface{ Fd() uintptr })
	return ok && isatty.IsTerminal(f.Fd())
}

// terminal writes control characters as escapes, except tabs and the ends of lines. Stored text comes
// from other people, and could otherwise clear the screen, forge lines or set the clipboard. All commands
// write through it if their output is a terminal. Files and pipes get the exact bytes.
type terminal struct {
	out io.Writer

	mu   sync.Mutex
	rest []byte // the start of a character, or a carriage return, that the next write may complete
}

// EscapeOnTerminal returns the writer for an output, and a function to call after the last write.
func EscapeOnTerminal(w io.Writer) (_ io.Writer, flush func()) {
	if !OnTerminal(w) {
		return w, func() {}
	}
	t := &terminal{out: w}
	return t, func() { _ = t.write(nil, true) } // nobody could be told of the error
}

// Write implements io.Writer.
func (t *terminal) Write(b []byte) (int, error) {
	if err := t.write(b, false); err != nil {
		return 0, err
	}
	return len(b), nil
}

func (t *terminal) write(b []byte, last bool) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	b = append(t.rest, b...)
	shown := make([]byte, 0, len(b))
	for len(b) > 0 && (last || utf8.FullRune(b) && string(b) != "\r") {
		r, n := utf8.DecodeRune(b)
		switch {
		case r == '\n' || r == '\t' || r == '\r' && len(b) > 1 && b[1] == '\n':
			shown = append(shown, b[0])
		case r < ' ' || r == utf8.RuneError && n == 1:
			shown = fmt.Appendf(shown, `\x%02x`, b[0])
		case unicode.In(r, unicode.Cc, unicode.Bidi_Control):
			shown = fmt.Appendf(shown, `\u%04x`, r) // JSON may have them in strings, and stays valid
		default:
			shown = append(shown, b[:n]...)
		}
		b = b[n:]
	}
	t.rest = append([]byte(nil), b...)
	_, err := t.out.Write(shown)
	return err
}

// discreet writes messages without the secrets that they repeat. Each write must be whole lines.
type discreet struct{ out io.Writer }

// HideSecrets returns a writer that removes passwords and tokens from messages. Each write must be whole lines.
func HideSecrets(w io.Writer) io.Writer { return discreet{w} }

// Write implements io.Writer.
func (d discreet) Write(b []byte) (int, error) {
	if _, err := io.WriteString(d.out, redact.Hide(string(b))); err != nil {
		return 0, err
	}
	return len(b), nil
}

// Unfiltered returns the output behind the filters, for edri's own control sequences.
func Unfiltered(w io.Writer) io.Writer {
	if d, ok := w.(discreet); ok {
		w = d.out
	}
	if t, ok := w.(*terminal); ok {
		return t.out
	}
	return w
}
