package integration

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/outside"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/base/timing"
)

const newOrder = `insert into outbox(stream, type, data) values ('orders', 'com.example.order.placed',
	jsonb_build_object('item', 'item-' || (random() * 2)::int, 'total_cents', (random() * 1e6)::int, 'rate', 0.12345678901234567890123))`

// recipes runs the two programs of the history page in a circle: from an outbox through edri into a read model.
type recipes struct {
	*testing.T
	dir, database, server string
}

func TestRecipesOfTheHistoryPageStayExact(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	r := &recipes{T: t, dir: t.TempDir(), database: outside.Postgres(t)}
	// With this window, the cluster does not hide a batch that the relay sends twice.
	node := &sdkRestorable{cluster: start(t, 1, "--dedup-window", "1"), backup: filepath.Join(r.dir, "backup.edri")}
	r.server = node.cluster.URLs()[0]
	r.install(readModelsPage)

	t.Log("one recipe is killed at each line, while two copies of the other race")
	r.killEachLine("relay.py", r.start("model.py"), r.start("model.py"))
	edri(t, r.server, nil, "backup", node.backup)
	r.killEachLine("model.py", r.start("relay.py"), r.start("relay.py"))

	t.Log("a row commits after rows with higher ids")
	relay, model := r.start("relay.py"), r.start("model.py")
	r.sql("insert into outbox(id, stream, type, data) select 0, stream, type, data from outbox limit 1")
	r.awaitExact(relay, model)

	t.Log("a restore loses events: the relay sends them again, and the read model is built anew")
	must(t, node.restore(within(t, time.Minute), io.Discard))
	r.awaitError(model, "epoch_changed")
	r.awaitError(r.start("model.py"), "epoch_changed")
	_ = relay.Kill() // a long outage has ended it
	r.sql("delete from sales; update progress set cursor = ''; " + newOrder)
	relay = r.start("relay.py")
	r.awaitExact(relay, r.start("model.py"))
	must(t, relay.Kill())

	t.Log("PostgreSQL is older than the cluster")
	r.sql("update batches set last = last - 1")
	r.awaitError(r.start("relay.py"), "is missing")

	t.Log("a restore loses events whose rows are deleted")
	r.sql("delete from outbox; " + newOrder)
	must(t, node.restore(within(t, time.Minute), io.Discard))
	r.awaitError(r.start("relay.py"), "is missing")
}

// install saves the page's programs, and creates its tables.
func (r *recipes) install(page string) {
	for _, chapter := range chaptersOfPages(r.T, page) {
		for _, b := range chapter.Blocks {
			text := strings.Join(b.Lines, "\n") + "\n"
			switch b.Language {
			case "sql":
				r.sql(text)
			case "python":
				must(r, os.WriteFile(filepath.Join(r.dir, strings.TrimPrefix(b.Lines[0], "# ")), []byte(text), 0o600))
			}
		}
	}
}

func (r *recipes) sql(statements string) string { return outside.Psql(r, r.database, statements) }

func (r *recipes) start(recipe string) *cluster.Process {
	return r.python(filepath.Join(r.dir, recipe))
}

func (r *recipes) python(args ...string) *cluster.Process {
	env := []string{"PYTHONPATH=" + pythonSDK(r.T, "."), "EDRI_URL=" + r.server, "DATABASE_URL=" + r.database}
	p := cluster.NewProcess(filepath.Base(args[0]), filepath.Join(r.TempDir(), "log"), outside.Program(r, "python"), env, args...)
	must(r, p.Start())
	r.Cleanup(func() { _ = p.Kill() }) // it may have ended
	return p
}

// killEachLine kills a recipe at each line of two turns of its loop, lets it finish, and ends the others.
func (r *recipes) killEachLine(recipe string, others ...*cluster.Process) {
	r.Helper()
	lines := "30"
	if soak() {
		lines = "200"
	}
	killer := r.python("testdata/kill_each_line.py", filepath.Join(r.dir, recipe), lines, newOrder)
	if code, err := killer.WaitExit(within(r.T, 5*time.Minute)); err != nil || code != 0 {
		r.Fatalf("exit code %d, %v:\n%s", code, err, tail(killer.LogPath))
	}
	others = append(others, r.start(recipe))
	r.awaitExact(others...)
	for _, p := range others {
		must(r, p.Kill())
	}
}

// awaitExact waits until the read model has the sums of the outbox. Then each row must be one event, with all its digits.
func (r *recipes) awaitExact(running ...*cluster.Process) {
	r.Helper()
	ctx := within(r.T, 3*time.Minute) // the long campaign rebuilds thousands of rows, with one commit each
	want := r.sql("select data->>'item', sum((data->'total_cents')::int) from outbox group by 1 order by 1")
	for {
		got := r.sql("select item, cents from sales order by 1")
		for _, p := range running {
			if !p.Running() {
				r.Fatalf("%s has ended:\n%s", p.Name, tail(p.LogPath))
			}
		}
		if got == want {
			break
		}
		if timing.Sleep(ctx, 100*time.Millisecond) != nil {
			r.Fatalf("the read model has\n%s\nwant\n%s", got, want)
		}
	}
	events := edri(r.T, r.server, nil, "events", "query", "--stream", "orders", "-o", "jsonl").stdout
	if got, want := strings.Count(events, "0.12345678901234567890123"), len(strings.Fields(r.sql("select id from outbox"))); got != want {
		r.Fatalf("got %d events, want %d", got, want)
	}
}

func (r *recipes) awaitError(p *cluster.Process, reason string) {
	r.Helper()
	code, err := p.WaitExit(within(r.T, time.Minute))
	if printed := string(tail(p.LogPath)); err != nil || code != 1 || !strings.Contains(printed, reason) {
		r.Fatalf("%s: exit code %d, %v; want 1 and %q:\n%s", p.Name, code, err, reason, printed)
	}
}
