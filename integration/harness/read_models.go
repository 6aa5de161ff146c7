package harness

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/outside"
	"github.com/edri-io/edri/internal/base/timing"
)

// ReadModels runs the two programs of the history page in a circle: from an outbox through edri into a read model.
type ReadModels struct {
	*testing.T
	Dir, Database, Server string
}

// Install saves the page's programs, and creates its tables.
func (r *ReadModels) Install(page string) {
	for _, chapter := range ChaptersOfPages(r.T, page) {
		for _, b := range chapter.Blocks {
			text := strings.Join(b.Lines, "\n") + "\n"
			switch b.Language {
			case "sql":
				r.SQL(text)
			case "python":
				Must(r, os.WriteFile(filepath.Join(r.Dir, strings.TrimPrefix(b.Lines[0], "# ")), []byte(text), 0o600))
			}
		}
	}
}

func (r *ReadModels) SQL(statements string) string { return outside.Psql(r, r.Database, statements) }

func (r *ReadModels) Start(recipe string) *cluster.Process {
	return r.python(filepath.Join(r.Dir, recipe))
}

func (r *ReadModels) python(args ...string) *cluster.Process {
	env := []string{"PYTHONPATH=" + PythonSDK(r.T, "."), "EDRI_URL=" + r.Server, "DATABASE_URL=" + r.Database}
	p := cluster.NewProcess(filepath.Base(args[0]), filepath.Join(r.TempDir(), "log"), outside.Program(r, "python"), env, args...)
	Must(r, p.Start())
	r.Cleanup(func() { _ = p.Kill() }) // it may have ended
	return p
}

// KillEachLine kills a recipe at each line of two turns of its loop, lets it finish, and ends the others.
func (r *ReadModels) KillEachLine(recipe string, others ...*cluster.Process) {
	r.Helper()
	lines := "30"
	if Soak() {
		lines = "200"
	}
	killer := r.python("testdata/kill_each_line.py", filepath.Join(r.Dir, recipe), lines, NewOrder)
	if code, err := killer.WaitExit(Within(r.T, 5*time.Minute)); err != nil || code != 0 {
		r.Fatalf("exit code %d, %v:\n%s", code, err, Tail(killer.LogPath))
	}
	others = append(others, r.Start(recipe))
	r.AwaitExact(others...)
	for _, p := range others {
		Must(r, p.Kill())
	}
}

// AwaitExact waits until the read model has the sums of the outbox. Then each row must be one event, with all its digits.
func (r *ReadModels) AwaitExact(running ...*cluster.Process) {
	r.Helper()
	ctx := Within(r.T, 3*time.Minute) // the long campaign rebuilds thousands of rows, with one commit each
	want := r.SQL("select data->>'item', sum((data->'total_cents')::int) from outbox group by 1 order by 1")
	for {
		got := r.SQL("select item, cents from sales order by 1")
		for _, p := range running {
			if !p.Running() {
				r.Fatalf("%s has ended:\n%s", p.Name, Tail(p.LogPath))
			}
		}
		if got == want {
			break
		}
		if timing.Sleep(ctx, 100*time.Millisecond) != nil {
			r.Fatalf("the read model has\n%s\nwant\n%s", got, want)
		}
	}
	events := Edri(r.T, r.Server, nil, "events", "query", "--stream", "orders", "-o", "jsonl").Stdout
	if got, want := strings.Count(events, "0.12345678901234567890123"), len(strings.Fields(r.SQL("select id from outbox"))); got != want {
		r.Fatalf("got %d events, want %d", got, want)
	}
}

func (r *ReadModels) AwaitError(p *cluster.Process, reason string) {
	r.Helper()
	code, err := p.WaitExit(Within(r.T, time.Minute))
	if printed := string(Tail(p.LogPath)); err != nil || code != 1 || !strings.Contains(printed, reason) {
		r.Fatalf("%s: exit code %d, %v; want 1 and %q:\n%s", p.Name, code, err, reason, printed)
	}
}

const NewOrder = `insert into outbox(stream, type, data) values ('orders', 'com.example.order.placed',
	jsonb_build_object('item', 'item-' || (random() * 2)::int, 'total_cents', (random() * 1e6)::int, 'rate', 0.12345678901234567890123))`
