//go:build linux

package deploy

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/guide"
)

// player answers a command that needs Docker or a kubelet.
type player func(ctx context.Context, words []string) (string, error)

// prelude hands such commands to the player. The reader's machine does not know the containers' names.
const prelude = `set -m -o pipefail
mount --bind /dev/null /etc/resolv.conf
play() { curl -sS --fail-with-body --data-binary "$(printf '%s\n' "$@")" http://127.0.0.1:7000; }
docker() { play docker "$@"; }
kubectl() { case $1 in exec | logs | port-forward) play kubectl "$@" ;; *) command kubectl "$@" ;; esac; }
`

// shell is the reader's terminal, in a folder that has a copy of deploy/.
type shell struct {
	dir, log string
	in       io.Writer
	status   *os.File
}

func newShell(t *testing.T, im *image, play player) *shell {
	t.Helper()
	port, err := net.Listen("tcp", "127.0.0.1:7000")
	must(t, err)
	go http.Serve(port, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		text, _ := io.ReadAll(r.Body) // a part of a command fails below
		out, err := play(r.Context(), strings.Split(string(text), "\n"))
		if err != nil {
			w.WriteHeader(http.StatusInternalServerError)
			out += fmt.Sprintln(err)
		}
		fmt.Fprint(w, out)
	}))
	s := &shell{dir: scratch(t), log: filepath.Join(scratch(t), "log")}
	must(t, os.CopyFS(filepath.Join(s.dir, "deploy"), os.DirFS(repository+"/deploy")))
	log, err := os.Create(s.log)
	must(t, err)
	status, report, err := os.Pipe()
	must(t, err)
	cmd := exec.Command("unshare", "--mount", "setsid", "bash") // ends with the sandbox
	cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.ExtraFiles = s.dir, log, log, []*os.File{report}
	cmd.Env = append(os.Environ(), "HOME="+s.dir, "PATH="+im.files+"/usr/bin:"+os.Getenv("PATH"))
	s.status = status
	s.in, err = cmd.StdinPipe()
	must(t, err)
	must(t, cmd.Start())
	_, err = io.WriteString(s.in, prelude)
	must(t, err)
	return s
}

// run types commands, of which each must succeed. It returns the last command's output.
func (s *shell) run(t *testing.T, commands ...string) (out string) {
	t.Helper()
	for _, command := range commands {
		began := time.Now()
		before, err := os.Stat(s.log)
		must(t, err)
		must(t, s.status.SetReadDeadline(began.Add(patience)))
		_, err = fmt.Fprintf(s.in, "{ %s\n} </dev/null; echo $? >&3\n", command)
		must(t, err)
		status, err := bufio.NewReader(s.status).ReadString('\n')
		text, _ := os.ReadFile(s.log) // it was there a moment ago
		out = string(text[before.Size():])
		t.Logf("%5.1fs $ %s\n%s", time.Since(began).Seconds(), command, out)
		if status != "0\n" {
			t.Fatalf("exit status %q, error %v", status, err)
		}
	}
	return out
}

// chapter saves the files of the guide's chapter, and returns its commands.
func (s *shell) chapter(t *testing.T, title string) []string {
	t.Helper()
	chapters, err := guide.Read(repository + "/docs/operate/deploy/compose.md")
	must(t, err)
	// The title of a page can contain the title of one of its chapters.
	chapters = slices.DeleteFunc(chapters, func(c guide.Chapter) bool { return len(c.Commands()) == 0 })
	chapter, err := guide.Find(chapters, title)
	must(t, err)
	for name, text := range chapter.Files() {
		must(t, os.WriteFile(filepath.Join(s.dir, name), []byte(text), 0o600))
	}
	return chapter.Commands()
}

// follow types a chapter of the guide.
func (s *shell) follow(t *testing.T, title string) {
	t.Helper()
	s.run(t, s.chapter(t, title)...)
}
