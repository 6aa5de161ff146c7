package harness

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/cluster"
)

// Shell is one bash in a folder of its own that has the binaries, in ./bin and on
// the path, and the examples. Its processes end with the test.
type Shell struct {
	Dir   string
	Env   []string
	Limit time.Duration // for all commands of a run
	under []string      // a command that runs bash, if any
}

func NewShell(t *testing.T) *Shell {
	t.Helper()
	// The documents' commands use them; Go and make are all that make test needs.
	for _, tool := range []string{"bash", "curl"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skipf("needs %s: apt-get install %[1]s", tool)
		}
	}
	root, err := filepath.Abs("..")
	Must(t, err)
	s := &Shell{Dir: t.TempDir(), Limit: 3 * time.Minute}
	Must(t, os.Symlink(Binaries, filepath.Join(s.Dir, "bin")))
	Must(t, os.Symlink(filepath.Join(root, "examples"), filepath.Join(s.Dir, "examples")))
	s.Env = append(os.Environ(), "PATH="+Binaries+string(os.PathListSeparator)+os.Getenv("PATH"))
	s.Setenv("EDRI_CONTEXTS", filepath.Join(s.Dir, "contexts.yaml")) // not those of the person
	return s
}

func (s *Shell) Setenv(name, value string) { s.Env = append(s.Env, name+"="+value) }

func (s *Shell) Write(t *testing.T, name, text string) {
	t.Helper()
	Must(t, os.WriteFile(filepath.Join(s.Dir, name), []byte(text), 0o600))
}

// Run types the commands one after the other; each must succeed.
func (s *Shell) Run(t *testing.T, commands []string) {
	t.Helper()
	s.Write(t, "commands.sh", shellScript(commands))
	log := filepath.Join(s.Dir, "commands.log")
	output, err := os.Create(log)
	Must(t, err)
	defer output.Close()
	words := slices.Concat(s.under, []string{"bash", "commands.sh"})
	cmd := exec.CommandContext(Within(t, s.Limit), words[0], words[1:]...)
	cmd.Dir, cmd.Env = s.Dir, s.Env
	cmd.Stdout, cmd.Stderr = output, output // no pipes, which background processes would keep open
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	err = cmd.Run()
	if cmd.Process != nil {
		// Gone already, where nothing runs in the background.
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
	}
	if err != nil {
		t.Errorf("%v; the commands and what they printed:\n%s", err, Tail(log))
		return
	}
	// A command that ends the shell, such as exit, would take the others with it.
	if printed := Tail(log); !bytes.HasSuffix(printed, []byte(allRan)) {
		t.Errorf("not all of the commands ran:\n%s", printed)
	}
}

// allRan is the last line of the script's output.
const allRan = "all commands ran\n"

// shellScript makes a script that prints each command before it runs, and ends at
// the first that fails.
func shellScript(commands []string) string {
	var b strings.Builder
	b.WriteString("set -o pipefail\n")
	for _, command := range commands {
		quoted := "'" + strings.ReplaceAll(command, "'", `'\''`) + "'"
		fmt.Fprintf(&b, "printf '$ %%s\\n' %s\n%s\n", quoted, command)
		b.WriteString("status=$?; [ $status = 0 ] || { echo \"exit status $status\"; exit 1; }\n")
	}
	b.WriteString("printf %s '" + allRan + "'\n")
	return b.String()
}

var guideAddress = regexp.MustCompile(`127\.0\.0\.1:\d+`)

// FreeAddressesFor maps the addresses that texts name to ones that are free.
func FreeAddressesFor(t *testing.T, texts ...string) *strings.Replacer {
	t.Helper()
	var named []string
	known := map[string]bool{}
	for _, address := range guideAddress.FindAllString(strings.Join(texts, "\n"), -1) {
		if !known[address] {
			known[address] = true
			named = append(named, address)
		}
	}
	c, err := cluster.New(cluster.Config{Dir: t.TempDir(), Binaries: Binaries, Nodes: len(named)/2 + 1})
	Must(t, err)
	var pairs []string
	for i, address := range named {
		n := c.Nodes()[i/2]
		pairs = append(pairs, address, []string{n.API, n.Raft}[i%2])
	}
	return strings.NewReplacer(pairs...)
}
