package main

import (
	"bufio"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/server/servertest"
)

func TestAReadModelStaysExactUnderKills(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	url := servertest.Node(t, nil)
	edri := func(args ...string) string {
		var out strings.Builder
		noEnv := func(string) (string, bool) { return "", false }
		if code := run(t.Context(), append(args, "--server", url), noEnv, nil, &out, &out); code != exitOK {
			t.Fatalf("%q: exit code %d: %s", args, code, &out)
		}
		return out.String()
	}
	// The rows and the position are in two tables. The small cache makes SQLite write rows before the commit.
	update := []string{"sql", "--server", url, "--db", filepath.Join(t.TempDir(), "model.db"), "-o", "jsonl", `
		pragma cache_size = 1; select 1;
		create table if not exists orders(total, padding); create table if not exists done as select 0 as last; select 2;
		insert into orders select data->>'$', zeroblob(99999) from events where position > (select last from done); select 3;
		update done set last = :last; select sum(total) as sum from orders`}
	rounds := 8
	if os.Getenv("EDRI_SOAK") != "" {
		rounds = 500
	}
	random := rand.New(rand.NewPCG(1, 2))
	for round := range rounds {
		edri("events", "append", "--stream", "orders", "--type", "order.placed", "--data", "1")
		cmd := exec.Command("edri", update...)
		out, err := cmd.StdoutPipe()
		if err == nil {
			err = cmd.Start()
		}
		if err != nil {
			t.Fatal(err)
		}
		lines := bufio.NewScanner(out)
		for range round%4 + 1 {
			if !lines.Scan() {
				t.Fatalf("the command ended early: %v", cmd.Wait())
			}
		}
		<-time.After(time.Duration(random.IntN(3)*random.IntN(1000)) * time.Microsecond) // any delay is right
		_ = cmd.Process.Kill()                                                           // it may have ended
		_ = cmd.Wait()
		if got, want := edri(update...), fmt.Sprintf(`{"sum":%d}`, round+1); !strings.Contains(got, want) {
			t.Fatalf("got %s, want %s", got, want)
		}
	}
}

func TestThePromptHasHistoryProgressAndCancellation(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	url := servertest.Node(t, nil)
	dir := t.TempDir()
	// talk takes pairs of keys to type at a prompt and of the text that they bring.
	talk := func(steps ...[2]string) {
		outer, inner := openTerminal(t)
		defer outer.Close()
		cmd := exec.CommandContext(t.Context(), "edri", "sql", "--server", url)
		cmd.Env = append(os.Environ(), app.ContextsEnv+"="+filepath.Join(dir, "contexts.yaml"))
		cmd.Stdin, cmd.Stdout, cmd.Stderr = inner, inner, inner
		cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		_ = inner.Close()
		defer time.AfterFunc(2*time.Minute, func() { _ = cmd.Process.Kill() }).Stop()
		screen := bufio.NewReader(outer)
		for _, step := range steps {
			fmt.Fprint(outer, step[0])
			for shown := ""; !matches(shown, "(?s)"+step[1]); {
				r, _, err := screen.ReadRune()
				if err != nil {
					t.Fatalf("after %q: got %q, want %q", step[0], shown, step[1])
				}
				shown += string(r)
			}
		}
		if err := cmd.Wait(); err != nil {
			t.Fatal(err)
		}
	}
	talk([][2]string{
		{"", "sql> "},
		{"create table mine(a);\r", "sql> "},
		{"select wrong;\r", "no such column.*sql> "},
		{"select count(*) from generate_series(1, 1e15);\r", "read 0 rows"},
		{"\x03", "interrupted.*sql> "},
		{"drop table mine;\x03", "sql> "},
		{".tables\r", "position, stream.*mine.*sql> "},
		{"select 6 -- six\r", `\.\.\.> `},
		{"* 7;\r", "42.*sql> "},
		{".quit\r", ""},
	}...)
	talk([][2]string{{"", "sql> "}, {"\x1b[A\r", `select 6 \* 7;.*42.*sql> `}, {"\x04", ""}}...)
}
