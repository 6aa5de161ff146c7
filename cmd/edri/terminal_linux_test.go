package main

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/internal/base/slow"
)

// openTerminal returns the two ends of a real terminal. The caller closes them.
func openTerminal(t *testing.T) (outer, inner *os.File) {
	t.Helper()
	outer, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Skipf("no pseudo-terminal: %v", err)
	}
	n, err := unix.IoctlGetInt(int(outer.Fd()), unix.TIOCGPTN)
	if err == nil {
		err = unix.IoctlSetPointerInt(int(outer.Fd()), unix.TIOCSPTLCK, 0)
	}
	if err != nil {
		t.Fatal(err)
	}
	inner, err = os.OpenFile(fmt.Sprint("/dev/pts/", n), os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Skipf("no pseudo-terminal: %v", err)
	}
	return outer, inner
}

// onScreen returns what f writes to a real terminal.
func onScreen(t *testing.T, f func(screen io.Writer)) string {
	t.Helper()
	outer, inner := openTerminal(t)
	defer outer.Close()
	f(inner)
	_ = inner.Close()
	shown, _ := io.ReadAll(outer) // it ends with EIO
	return strings.ReplaceAll(string(shown), "\r\n", "\n")
}

func TestStoredTextCannotControlATerminal(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	url, stop, err := startNode(t.TempDir(), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer stop()
	edri := func(out io.Writer, args ...string) {
		noEnv := func(string) (string, bool) { return "", false }
		if code := run(t.Context(), append(args, "--server", url), noEnv, nil, out, out); code != exitOK {
			t.Errorf("%q: exit code %d", args, code)
		}
	}
	const value = "a\x1b]52;c;eA==\a\u009b2J\rb\tä\n"
	edri(io.Discard, "kv", "put", "k", value)
	for form, want := range map[string]string{
		output.Text:  `a\x1b]52;c;eA==\x07\u009b2J\x0db` + "\tä\n",
		output.JSONL: `"a\u001b]52;c;eA==\u0007\u009b2J\rb\tä\n"`,
	} {
		if got := onScreen(t, func(screen io.Writer) { edri(screen, "kv", "get", "k", "-o", form) }); !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", form, got, want)
		}
	}
	var piped bytes.Buffer
	if edri(&piped, "kv", "get", "k"); piped.String() != value {
		t.Errorf("a pipe got %q", piped.String())
	}
}

func TestCharactersMayComeInPieces(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	got := onScreen(t, func(screen io.Writer) {
		w, flush := output.EscapeOnTerminal(screen)
		for _, b := range []byte("€\u009b\u202e\r\n\xff\xe2\x82") {
			_, _ = w.Write([]byte{b}) // the screen tells
		}
		flush()
	})
	if want := `€\u009b\u202e` + "\r\n" + `\xff\xe2\x82`; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
