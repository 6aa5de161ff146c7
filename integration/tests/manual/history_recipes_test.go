package manual_test

import (
	"io"
	"path/filepath"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/integration/outside"
	"github.com/edri-io/edri/internal/base/slow"
)

func TestRecipesOfTheHistoryPageStayExact(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	r := &harness.ReadModels{T: t, Dir: t.TempDir(), Database: outside.Postgres(t)}
	// With this window, the cluster does not hide a batch that the relay sends twice.
	node := &harness.Restorable{Cluster: harness.Start(t, 1, "--dedup-window", "1"), Backup: filepath.Join(r.Dir, "backup.edri")}
	r.Server = node.Cluster.URLs()[0]
	r.Install(harness.ReadModelsPage)

	t.Log("one recipe is killed at each line, while two copies of the other race")
	r.KillEachLine("relay.py", r.Start("model.py"), r.Start("model.py"))
	harness.Edri(t, r.Server, nil, "backup", node.Backup)
	r.KillEachLine("model.py", r.Start("relay.py"), r.Start("relay.py"))

	t.Log("a row commits after rows with higher ids")
	relay, model := r.Start("relay.py"), r.Start("model.py")
	r.SQL("insert into outbox(id, stream, type, data) select 0, stream, type, data from outbox limit 1")
	r.AwaitExact(relay, model)

	t.Log("a restore loses events: the relay sends them again, and the read model is built anew")
	harness.Must(t, node.Restore(harness.Within(t, time.Minute), io.Discard))
	r.AwaitError(model, "epoch_changed")
	r.AwaitError(r.Start("model.py"), "epoch_changed")
	_ = relay.Kill() // a long outage has ended it
	r.SQL("delete from sales; update progress set cursor = ''; " + harness.NewOrder)
	relay = r.Start("relay.py")
	r.AwaitExact(relay, r.Start("model.py"))
	harness.Must(t, relay.Kill())

	t.Log("PostgreSQL is older than the cluster")
	r.SQL("update batches set last = last - 1")
	r.AwaitError(r.Start("relay.py"), "is missing")

	t.Log("a restore loses events whose rows are deleted")
	r.SQL("delete from outbox; " + harness.NewOrder)
	harness.Must(t, node.Restore(harness.Within(t, time.Minute), io.Discard))
	r.AwaitError(r.Start("relay.py"), "is missing")
}
