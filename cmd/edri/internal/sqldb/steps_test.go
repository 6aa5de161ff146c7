package sqldb

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

// runOrder completes a run whose step "charge" fails once, and whose step "ship" runs at most once.
func (f *fixture) runOrder(id string) {
	failed := false
	charge := workflows.NewStep("charge", func(context.Context, int) (int, error) {
		if !failed {
			failed = true
			return 0, workflows.NewError("declined", "no funds", nil)
		}
		time.Sleep(20 * time.Millisecond)
		return 1, nil
	}, workflows.StepOptions{Retry: workflows.Retry{Initial: time.Millisecond}})
	ship := workflows.NewStep("ship", func(context.Context, int) (int, error) { return 1, nil }, workflows.StepOptions{Retry: workflows.Retry{Attempts: 1}})
	order := workflows.Define("größe", 1, func(ctx workflows.Context, n int) (int, error) {
		_, errCharge := charge.Do(ctx, n)
		_, errShip := ship.Do(ctx, n)
		return n, errors.Join(errCharge, errShip)
	})
	ctx, stop := context.WithCancel(f.t.Context())
	stopped := make(chan error)
	go func() { stopped <- must(workflows.NewRunner(workflows.Config{}, order)).Run(ctx, f.client) }()
	must(must(order.Start(ctx, f.client, 1, workflows.StartOptions{ID: id})).Result(ctx))
	stop()
	check(<-stopped)
}

func TestStepsHasEachAttempt(t *testing.T) {
	slow.Test(t)
	f := setup(t, Config{})
	f.runOrder("o-1")
	f.runOrder("o-2")
	f.want("select run, workflow, seq, name, attempt, error->>'type' from steps where run = 'o-2'",
		"o-2 größe 1 charge 1 declined", "o-2 größe 1 charge 2 <nil>", "o-2 größe 2 ship 1 <nil>")
	if f.db.Rows() != 3 {
		t.Errorf("read %d attempts for one run, want 3", f.db.Rows())
	}
	f.want(`select count(*) from steps where attempt = 2 and duration >= 0.02 and started < ended
		and abs(duration - (unixepoch(ended, 'subsec') - unixepoch(started, 'subsec'))) < 0.002`, "2")
	f.want("select r.id, count(*) from runs r join steps s on s.run_number = r.number group by 1", "o-1 3", "o-2 3")
	f.want("select run, name from steps order by position desc limit 1", "o-2 ship")
	f.want("select count(*) from steps where position > (select max(position) from steps where run = 'o-1')", "3")
	f.wantWarning("select 1 from steps where workflow = 'order'", "no workflow")
	f.want("select count(*) from runs where _duration >= 0.02 and abs(_duration - (unixepoch(ended, 'subsec') - unixepoch(started, 'subsec'))) < 0.002", "2")
}

func TestRunsHaveHiddenColumnsForStateAndDuration(t *testing.T) {
	f := setup(t, Config{})
	f.fill()
	check(f.client.PauseRun(t.Context(), client.RunID{ID: "ab"}, "test"))
	f.want("select id, status, _state, _duration is null from runs where id in ('a', 'ab', '7') order by id",
		"7 running running 1", "a terminated terminated 0", "ab running paused 1")
	f.want("select id from runs where _state in ('paused', 'queued')", "ab")
	f.wantWarning("select id from runs where _state = 'waiting'", "no run can have")
	f.want("create table copy as select * from runs where id = '7'; select count(*), sum(name glob '_*') from pragma_table_info('copy')", "29 0")
	f.wantMistake("select _state from copy", "_state", "leaves out")
}

func TestTheCallersOwnStepsHideTheTable(t *testing.T) {
	slow.Test(t)
	f := setup(t, withFile(t))
	f.add("a", "t", `{"n":"7"}`)
	f.want("with steps as (select 7 n) select n from steps", "7")
	for range 2 {
		f.want("drop table if exists steps; create table steps as select 7 n; insert into steps values (8); select sum(n) from steps", "15")
	}
	f.want(`select columns from (`+ListTables+`) where "table" = 'steps'`, "n")
	f.want(`drop table steps; drop view if exists main."Steps"; create view steps as select data from events; select data->>'n' from steps`, "7")
	f.wantRefusal("select 1 from steps where data = 7", "has JSON text")
	f.want("drop view if exists steps; select count(*) from steps", "0")
	f.want("create table if not exists steps(n); create index if not exists i on steps(n); alter table steps rename to old; alter table old rename to steps")
}
