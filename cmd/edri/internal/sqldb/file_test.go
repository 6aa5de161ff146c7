package sqldb

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/freeport"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/server/backups"
	"github.com/edri-io/edri/server/servertest"
)

// model returns the script of a read model of one type of events. It selects their sum.
func model(typ string) string {
	return fmt.Sprintf(`create table if not exists %[1]s(position integer, n);
		insert into %[1]s select position, data->>'$' from events
		where type = '%[1]s' and position > (select coalesce(max(position), 0) from %[1]s);
		select coalesce(sum(n), 0) from %[1]s`, typ)
}

func withFile(t *testing.T) Config { return Config{Path: filepath.Join(t.TempDir(), "a b?%+#.db")} }

func TestAScriptIsOnePrivateTransaction(t *testing.T) {
	slow.Test(t)
	cfg := withFile(t)
	f := setup(t, cfg)
	f.add("a", "paid", "1")
	f.want(model("paid"), "1")
	f.add("a", "paid", "2")
	f.onRow = func() {
		for _, path := range []string{cfg.Path, cfg.Path + "-journal"} {
			if mode := must(os.Stat(path)).Mode(); mode != 0o600 {
				t.Errorf("%s has mode %v", path, mode)
			}
		}
		other := &fixture{t: t}
		other.connect(f.client.Servers()[0], Config{Path: cfg.Path, Timeout: time.Millisecond})
		other.wantCode(model("paid"), event.CodeUnavailable)
	}
	f.wantMistake(model("paid")+"; select wrong", "wrong", "no such column")
	f.onRow = nil
	f.want("select sum(n) from paid", "1")
	f.want(model("paid"), "3")
	if got := f.db.Rows(); got != 1 {
		t.Errorf("read %d events, want only the new event", got)
	}
}

func TestOnlyTheLossOfUnseenEventsStopsAReadModel(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for name, remove := range map[string]func(*fixture){
		"purge": func(f *fixture) { must(f.client.PurgeStreams(f.t.Context(), "old")) },
		"retention": func(f *fixture) {
			ctx := f.t.Context()
			end := must(f.client.Stream(ctx, "old", client.ReadOptions{})).Position
			f.add("new", "noise", "0")
			must(f.client.SetRetention(ctx, client.RetentionChange{Events: new(uint64(1))}))
			for must(f.client.Retention(ctx, client.Linearizable)).First <= end {
				<-time.After(20 * time.Millisecond)
			}
			must(f.client.SetRetention(ctx, client.RetentionChange{Events: new(uint64(0))}))
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := setup(t, withFile(t))
			f.want(model("empty"), "0")
			f.add("old", "paid", "1")
			f.add("old", "late", "1")
			f.want(model("late"), "1")
			f.add("old", "late", "2")
			f.add("old", "empty", "1")
			batch := strings.Replace(strings.ReplaceAll(model("batch"), "'batch'", "'late'"), "from batch)", "from batch) limit 1", 1)
			f.want(batch, "1")
			f.want(model("paid"), "1")
			const rebuild = "drop table if exists report; create table report as select count(*) from events where position >= 2"
			f.want(rebuild)
			remove(f)
			f.add("new", "paid", "10")
			f.add("new", "late", "10")

			f.want(model("paid"), "11")
			f.want("select count(*) from events where type = 'late' and position > 0", "1")
			for _, script := range []string{
				model("late"), model("late"), model("empty"), batch, rebuild,
				"select 1 from events where position >= 2", "select 1 from events where position >= 2 order by position desc",
				"select 1 from events where stream = 'old'", "select 1 from events where position = 2",
			} {
				f.wantCode(script, event.CodeCompacted)
			}
			f.db.cfg.AllowGaps = true
			f.wantWarning(model("late"), "deleted")
			f.db.cfg.AllowGaps = false
			f.want(model("late"), "11")
		})
	}
}

func TestAFileGoesOnOnlyIfARestoreHasKeptItsEvents(t *testing.T) {
	slow.Test(t)
	kept, lost := withFile(t), withFile(t)
	f := setup(t, kept)
	f.add("a", "paid", "1")
	f.want(model("paid"), "1")
	backup := must(os.Create(filepath.Join(t.TempDir(), "backup")))
	check(f.client.Backup(t.Context(), client.BackupOptions{}, func() (io.Writer, error) { return backup, nil }))
	check(backup.Close())
	f.connect(f.client.Servers()[0], lost)
	f.add("a", "paid", "2")
	f.want(model("paid"), "3")

	dir, raft := t.TempDir(), must(freeport.Address())
	must(backups.Restore(t.Context(), backups.RestoreOptions{Path: backup.Name(), DataDir: dir, NodeID: "n1", RaftAdvertise: raft}))
	restored := servertest.Node(t, map[string]string{"data-dir": dir, "peers": "n1=" + raft, "raft-listen": raft})
	f.connect(restored, lost)
	f.add("a", "paid", "10")
	f.wantCode(model("paid"), event.CodeEpochChanged)
	f.wantCode("select * from paid", event.CodeEpochChanged)
	f.connect(restored, kept)
	f.want(model("paid"), "11")
	f.connect(servertest.Node(t, nil), kept)
	f.wantCode(model("paid"), event.CodeEpochChanged)
}

func TestAFailedReadFailsTheStatement(t *testing.T) {
	slow.Test(t)
	f := setup(t, Config{})
	f.fill()
	for _, table := range []string{"events", "keys", "runs"} {
		f.connect(f.client.Servers()[0], Config{})
		f.onRow = func() { check(f.client.Close()) }
		if err := f.run("select 1 union all select count(*) from " + table); err == nil || len(f.rows) != 1 {
			t.Errorf("%s: got %q, error %v", table, f.rows, err)
		}
	}
}
