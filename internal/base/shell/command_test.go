package shell

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	_ "github.com/edri-io/edri/internal/base/uncached"
)

func TestAnyNameStaysAnArgument(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"a", "-5", "--file=note.txt", "--now", "--", "-", "", "=ls", "~", "a b'$c*", "-\n\u2060\xff"} {
		line := Edri("put", "key", name).Flag("note", name).Switch("all", true).Switch("now", false).String()
		out, err := exec.Command("bash", "-c", `edri() { shift; printf '%s\0' "$@"; }; `+line).Output()
		if err != nil {
			t.Fatalf("%s: %v", line, err)
		}
		flags := pflag.NewFlagSet("put", pflag.ContinueOnError)
		note, all := flags.String("note", "", ""), flags.Bool("all", false, "")
		err = flags.Parse(strings.Split(strings.TrimSuffix(string(out), "\x00"), "\x00"))
		if err != nil || !slices.Equal(flags.Args(), []string{"key", name}) || *note != name || !*all || strings.ContainsFunc(line, Invisible) {
			t.Errorf("%s has the arguments %q and the note %q, want %q: %v", line, flags.Args(), *note, name, err)
		}
	}
}

func TestNoCommandHasANUL(t *testing.T) {
	t.Parallel()
	if got := Edri("kv del", "a\x00b").String() + Edri("kv ls").Flag("prefix", "a\x00b").String(); got != "" {
		t.Errorf("got %s", got)
	}
}
