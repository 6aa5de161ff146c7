package engine

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/machinetest"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/queues"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

type queueLimits = edriv1.QueueLimits

func n32(n int) *uint32 { return new(uint32(n)) }

// queued returns a plant whose workflow "import" has the queue "imports", and whose workflow "order" has none.
func queued(t *testing.T, l *queueLimits) (*plant, *int64) {
	t.Parallel()
	p, now := setup(t)
	p.withImports(l)
	return p, now
}

func (p *plant) withImports(l *queueLimits) {
	p.Apply(core.FeatureCommit(feature.Queues, 0))
	p.Must(defineOp(&edriv1.DefineWorkflow{
		Name: "import", Version: 1, Attributes: []*edriv1.WorkflowAttribute{{Name: "customer"}},
		Queue: &edriv1.DeclaredQueue{Name: "imports", Limits: l}, KeyAttribute: "customer",
	}))
}

// importOf is the start of a run whose key is its id up to the first "-".
func importOf(id string, priority int) *edriv1.StartRun {
	key, _, _ := strings.Cut(id, "-")
	return &edriv1.StartRun{Id: id, Type: "import", Attributes: fmt.Sprintf(`{"customer":%q}`, key), Priority: uint32(priority)}
}

func (p *plant) imports(ids string) {
	p.Helper()
	for _, id := range strings.Fields(ids) {
		p.begin(importOf(id, 0))
	}
}

// manyImports starts the runs that name gives, many in each commit.
func (p *plant) manyImports(n int, name func(i int) string) {
	p.Helper()
	for from := 0; from < n; from += 500 {
		var list []*edriv1.Op
		for i := from; i < min(from+500, n); i++ {
			list = append(list, startRunOp(importOf(name(i), 0)))
		}
		if r := p.Do(list...); r.Error != nil {
			p.Fatalf("start: %v", r.Error)
		}
	}
}

// going returns the ids of the runs that need a worker, in the order of their starts.
func (p *plant) going() (ids []string) {
	v := p.Core.View()
	defer v.Close()
	it := v.Scan(rows.Table, []byte{rows.KindReady}, []byte{rows.KindReady + 1}, false)
	defer it.Close()
	for it.Next() {
		r, err := rows.ViewRun(v, rows.LastNumber(it.Key()))
		if err != nil {
			p.Fatalf("ready run: %v", err)
		}
		ids = append(ids, string(r.ID))
	}
	return ids
}

func (p *plant) wantGoing(want string) {
	p.Helper()
	equal(p, "the runs that go", strings.Join(p.going(), " "), want)
}

// order completes the one run that goes, n times or until none does, and returns the ids.
func (p *plant) order(n int) string {
	p.Helper()
	var ids []string
	for going := p.going(); len(going) > 0 && len(ids) < n; going = p.going() {
		equal(p, "number of runs that go", len(going), 1)
		ids = append(ids, going[0])
		p.mustStep(going[0], completeRecord("1"))
	}
	return strings.Join(ids, " ")
}

func (p *plant) queue(name string) run.QueueStatus {
	p.Helper()
	v := p.Core.View()
	defer v.Close()
	q, err := QueueOf(v, name, "")
	if err != nil {
		p.Fatalf("queue %s: %v", name, err)
	}
	return q
}

func (p *plant) why(id string) string {
	p.Helper()
	number := p.run(id).Number
	v := p.Core.View()
	defer v.Close()
	list, err := PermitsOf(v, number, p.Now())
	if err != nil || len(list) != 1 {
		p.Fatalf("permits of %s: %v, %v", id, list, err)
	}
	return list[0].Why
}

func setQueueOp(m *edriv1.SetQueue) *edriv1.Op {
	return &edriv1.Op{Op: &edriv1.Op_SetQueue{SetQueue: m}}
}

func setImports(l *queueLimits) *edriv1.Op {
	return setQueueOp(&edriv1.SetQueue{Name: "imports", Limits: l})
}

func pauseQueueOf(name string, paused bool) *edriv1.Op {
	return &edriv1.Op{Op: &edriv1.Op_PauseQueue{PauseQueue: &edriv1.PauseQueue{Name: name, Paused: paused}}}
}

func deleteQueueOf(name string) *edriv1.Op {
	return &edriv1.Op{Op: &edriv1.Op_DeleteQueue{DeleteQueue: &edriv1.DeleteQueue{Name: name}}}
}

func askRecord(seq uint64, queue *edriv1.DeclaredQueue, key string, priority int) *edriv1.RunRecord {
	r := ownRecord(run.KindPermitAsked, fmt.Sprintf(`{"seq":%d}`, seq))
	r.Do = &edriv1.RunRecord_AskPermit{AskPermit: &edriv1.AskPermit{Seq: seq, Queue: queue, Key: key, Priority: uint32(priority)}}
	return r
}

func continuesRecord() *edriv1.RunRecord {
	r := ownRecord(run.KindContinued, `{}`)
	r.Do = &edriv1.RunRecord_End{End: &edriv1.EndRun{Status: edriv1.RunStatus_CONTINUED, Next: &edriv1.StartRun{}, Insist: true}}
	return r
}

func TestPrioritiesComeFirstThenKeysInTurnByTheirWeights(t *testing.T) {
	p, _ := queued(t, &queueLimits{AtOnce: n32(1)})
	p.Must(setQueueOp(&edriv1.SetQueue{Name: "imports", Key: "a", KeyLimits: &edriv1.KeyLimits{Weight: n32(2)}}))
	p.imports("first a-1 a-2 a-3 a-4 a-5 b-1 b-2 b-3 c-1")
	p.begin(importOf("low", 5))
	p.begin(importOf("b-urgent", 1))
	equal(t, "why", p.why("a-1"), "1 of 1 permits are held")
	equal(t, "order", p.order(99), "first b-urgent a-1 a-2 b-1 c-1 a-3 a-4 b-2 a-5 b-3 low")
	equal(t, "keys", fmt.Sprint(p.queue("imports").Keys), "[{a {0 0 2} 0 0}]")
}

func TestBesideALongBacklogAnotherKeyGetsTheNextPermit(t *testing.T) {
	slow.Test(t)
	p, _ := queued(t, &queueLimits{AtOnce: n32(1)})
	p.manyImports(backlog(), func(i int) string { return fmt.Sprint("big-", i) })
	for i := range 3 {
		p.imports(fmt.Sprint("small", i))
		equal(t, "order", p.order(3), fmt.Sprintf("big-%d small%d big-%d", 2*i, i, 2*i+1))
	}
	equal(t, "busiest key", p.queue("imports").Keys[0].Key, "big")
}

func TestNewKeysDoNotStarveAnOldOne(t *testing.T) {
	p, _ := queued(t, &queueLimits{AtOnce: n32(1)})
	p.imports("old-1 old-2 old-3")
	var order []string
	for i := range 30 { // twice as many come as are served
		p.imports(fmt.Sprintf("x%d y%d", i, i))
		order = append(order, p.order(1))
	}
	if !slices.Contains(order, "old-3") {
		t.Errorf("the order is %v", order)
	}
}

func TestChangedLimitsReachAllKeysAndTakeNoPermitAway(t *testing.T) {
	slow.Test(t)
	const keys = 3*queues.MaxTurns + 1
	p, _ := queued(t, &queueLimits{AtOncePerKey: n32(1)})
	p.manyImports(3*keys, func(i int) string { return fmt.Sprintf("k%d-%d", i%keys, i/keys) })
	equal(t, "why", p.why("k0-1"), "its key holds 1 of 1 permits")
	p.Must(setImports(&queueLimits{AtOncePerKey: n32(2)}))
	equal(t, "held after one operation", p.queue("imports").Held, keys+queues.MaxTurns)
	p.ring()
	equal(t, "held", p.queue("imports").Held, 2*keys)

	p.Must(setImports(&queueLimits{AtOncePerKey: n32(1)}))
	p.mustStep("k0-0", completeRecord("1"))
	equal(t, "k0-2 waits", p.run("k0-2").Queued, true)
	p.mustStep("k0-1", completeRecord("1"))
	equal(t, "k0-2 waits", p.run("k0-2").Queued, false)
}

func TestARateIsNeverExceededAndNearlyReachedByLateTimers(t *testing.T) {
	slow.Test(t)
	p, now := queued(t, &queueLimits{Rate: n32(100)})
	p.manyImports(1000, func(i int) string { return fmt.Sprintf("k%d-%d", i%7, i) })
	var granted []uint64 // by each hundredth of a second
	for range 500 {
		if len(granted)%3 != 1 {
			p.ring()
		}
		granted = append(granted, p.queue("imports").Granted)
		*now += int64(10 * time.Millisecond)
	}
	for i := 100; i < len(granted); i++ {
		if n := granted[i] - granted[i-100]; n > 100 {
			t.Fatalf("%d permits in the second before tick %d", n, i)
		}
	}
	if n := granted[len(granted)-1]; n < 475 {
		t.Errorf("%d permits in five seconds", n)
	}
}

func TestAKeyKeepsItsRateWhileItIsIdle(t *testing.T) {
	p, now := queued(t, &queueLimits{RatePerKey: n32(1), Per: new(int64(time.Hour))})
	p.imports("a-1")
	p.mustStep("a-1", completeRecord("1"))
	p.imports("a-2 b-1")
	p.wantGoing("b-1")
	equal(t, "why", p.why("a-2"), "its key gets 1 in 1h0m0s")
	*now += int64(time.Hour + time.Second)
	p.ring()
	p.wantGoing("a-2 b-1")
	p.mustStep("a-2", completeRecord("1"))
	p.mustStep("b-1", completeRecord("1"))
	*now += int64(time.Hour + time.Second)
	p.ring()
	equal(t, "rows of keys", p.count(rows.KindQueueKey), 0)
}

func TestAChainKeepsItsPermitAndAWaitingRunItsPlace(t *testing.T) {
	p, now := queued(t, &queueLimits{AtOnce: n32(1)})
	p.imports("a-1 a-2 a-3 a-4")
	timed := importOf("a-5", 0)
	timed.Timeout = int64(time.Minute)
	p.begin(timed)
	p.mustStep("a-1", continuesRecord())
	p.resetTo(&edriv1.ResetRun{Id: "a-1", Revision: uint64(p.run("a-1").History[0].From)})
	p.resetTo(&edriv1.ResetRun{Id: "a-2", Revision: 1})
	p.Must(cancelRunOp("a-3", ""))
	equal(t, "a canceled waiter", p.run("a-3").Status, run.Canceled)
	p.Must(signalRun("a-4", "kept", "1"))
	p.wantGoing("a-1")
	*now += int64(time.Hour)
	p.ring()
	equal(t, "order", p.order(2), "a-1 a-2")
	p.resetTo(&edriv1.ResetRun{Id: "a-1", Revision: uint64(p.run("a-1").History[0].From)}) // it had ended, and waits again
	p.mustStep("a-4", entryRecord(1), completeRecord("1"))
	equal(t, "order", p.order(9), "a-5 a-1")
}

func TestPausedQueuesAndPausedRunsGetNoPermits(t *testing.T) {
	p, _ := queued(t, &queueLimits{AtOnce: n32(1)})
	p.imports("a-1 a-2 a-3 a-4")
	p.Must(pauseQueueOf("imports", true))
	equal(t, "order while paused", p.order(9), "a-1")
	equal(t, "why", p.why("a-2"), "the queue is paused")
	equal(t, "delete with work", p.Code(deleteQueueOf("imports")), "check_failed")
	p.Must(pauseRun("a-2", true, ""))
	p.Must(pauseQueueOf("imports", false))
	equal(t, "why", p.why("a-2"), "the run is paused")
	p.Must(pauseRun("a-2", false, ""))
	equal(t, "order", p.order(9), "a-3 a-2 a-4")
}

func TestADeletedQueueReturnsWithTheLimitsOfTheCode(t *testing.T) {
	p, now := queued(t, &queueLimits{AtOnce: n32(1)})
	p.Must(setQueueOp(&edriv1.SetQueue{Name: "imports", Limits: &queueLimits{AtOnce: n32(9)}, Key: "a", KeyLimits: &edriv1.KeyLimits{Weight: n32(2)}}))
	p.withImports(&queueLimits{AtOnce: n32(1)})
	equal(t, "at once after a worker's start", p.queue("imports").Limits.AtOnce, 9)
	delayed := importOf("a-1", 0)
	delayed.Delay = int64(time.Minute)
	p.begin(delayed)
	p.Must(deleteQueueOf("imports"))
	equal(t, "rows of keys", p.count(rows.KindQueueKey), 0)
	equal(t, "delete again", p.Code(deleteQueueOf("imports")), "not_found")
	*now += int64(time.Minute)
	p.ring()
	p.imports("b-1")
	p.wantGoing("a-1")
}

func TestAWorkerThatKnowsNoQueuesLeavesThem(t *testing.T) {
	p, _ := queued(t, &queueLimits{AtOncePerKey: n32(1)})
	older := &edriv1.DefineWorkflow{Name: "import", Version: 1}
	for range 2 {
		equal(t, "kept", p.Must(defineOp(older)).GetWorkflowDefined().GetKeptQueue(), "imports")
	}
	p.imports("a-1 a-2 b-1")
	p.wantGoing("a-1 b-1")
	older.Queue, older.Attributes = &edriv1.DeclaredQueue{}, []*edriv1.WorkflowAttribute{{Name: "customer"}}
	equal(t, "kept", p.Must(defineOp(older)).GetWorkflowDefined().GetKeptQueue(), "")
	p.imports("a-3")
	p.wantGoing("a-1 b-1 a-3")
	p.mustStep("a-1", completeRecord("1"))
	p.wantGoing("a-2 b-1 a-3")
}

func TestAFullQueueRefusesOnlyNewWork(t *testing.T) {
	p, _ := queued(t, &queueLimits{AtOnce: n32(1), MaxWaiting: n32(1)})
	p.imports("a-1 a-2")
	equal(t, "another run", p.Code(startRunOp(importOf("a-3", 0))), "quota_exceeded")
	again := importOf("a-2", 0)
	equal(t, "the same run", p.Code(startRunOp(again)), "exists")
	again.Conflict = edriv1.StartRun_USE
	equal(t, "use it", p.Code(startRunOp(again)), "")

	p.begin(&edriv1.StartRun{Id: "o", Type: "order"})
	again.Conflict = edriv1.StartRun_TERMINATE
	p.mustStep("o", childRecord(1, again, 0), askRecord(2, &edriv1.DeclaredQueue{Name: "imports"}, "", 0))
	if got := p.inbox("o"); strings.Count(got, run.ErrorQuota) != 2 || p.run("a-2").Status != run.Running {
		t.Errorf("a-2 is %s, and the parent's inbox has %s", p.run("a-2").Status, got)
	}
}

func TestWorkIsRefusedInAQueueWhosePermitAnAncestorHolds(t *testing.T) {
	p, _ := queued(t, nil)
	p.begin(importOf("a-1", 2))
	p.mustStep("a-1", childRecord(1, &edriv1.StartRun{Id: "between", Type: "order"}, 0))
	p.mustStep("between", childRecord(1, importOf("b-1", 0), 0), askRecord(2, &edriv1.DeclaredQueue{Name: "imports"}, "", 0),
		askRecord(3, &edriv1.DeclaredQueue{Name: "bank"}, "", 0))
	if got := p.inbox("between"); strings.Count(got, run.ErrorInvalid) != 2 || !strings.Contains(got, "3 permit.granted") {
		t.Errorf("the inbox has %s", got)
	}
	v := p.Core.View()
	defer v.Close()
	permits, _ := PermitsOf(v, p.run("between").Number, 0)
	equal(t, "the inherited priority", permits[0].Priority, 2)
}

func TestInvalidQueuesAreRefused(t *testing.T) {
	p, _ := queued(t, nil)
	for _, op := range []*edriv1.Op{
		setImports(&queueLimits{Per: new(int64(-1))}), setImports(&queueLimits{Rate: new(uint32(1 << 31))}), startRunOp(importOf("a", 6)),
		setQueueOp(&edriv1.SetQueue{Name: "q", Key: "k"}), setQueueOp(&edriv1.SetQueue{Name: "q", Key: "\x00", KeyLimits: &edriv1.KeyLimits{Rate: n32(1)}}),
		defineOp(&edriv1.DefineWorkflow{Name: "import", Version: 1, Queue: &edriv1.DeclaredQueue{Name: "q"}, KeyAttribute: "undeclared"}),
	} {
		equal(t, fmt.Sprint(op), p.refused(op), event.CodeInvalid)
	}
}

func TestALongWaitAndANearlyFullQueueAreAlarms(t *testing.T) {
	p, now := queued(t, &queueLimits{AtOnce: n32(1), AlarmAfter: new(int64(time.Minute))})
	p.imports("a-1 a-2")
	l, err := p.engine.Begin(p)
	if err != nil {
		t.Fatal(err)
	}
	defer l.End()
	after := func(d time.Duration) string {
		*now += int64(d)
		for next := int64(0); next <= *now; {
			if next, err = l.Step(); err != nil {
				t.Fatal(err)
			}
		}
		return p.alarms["queue imports"]
	}
	equal(t, "alarm", after(0)+after(50*time.Second), "")
	const advice = "; edri queues show names its limits and busiest keys"
	equal(t, "alarm", after(15*time.Second), "queue imports: 1 run or step waits, the oldest for more than 1m0s"+advice)
	p.Must(setImports(&queueLimits{MaxWaiting: n32(1)}))
	equal(t, "alarm", after(10*time.Second), "queue imports: 1 run or step waits, and it refuses work from 1 on"+advice)
	p.Must(cancelRunOp("a-2", ""))
	equal(t, "alarm", after(10*time.Second), "")
}

// lose notes that the worker of a run is gone.
func (p *plant) lose(id string) {
	r := p.run(id)
	p.Apply(machinetest.LeaderCommit(ops.LoseRuns, runop.EncodeLose([]runop.Lost{{Number: r.Number, Advance: r.Advance}})))
}

func backlog() int {
	if os.Getenv("EDRI_SOAK") != "" {
		return 100_000
	}
	return 3000
}

// Protobuf allows an encoder to write an empty string, although Go's generated code omits it.
func TestADefinitionWithAnEmptyKeyAttributeKeepsItsQueue(t *testing.T) {
	p, _ := queued(t, &queueLimits{})
	again := &edriv1.DefineWorkflow{Name: "import", Version: 1}
	again.ProtoReflect().SetUnknown([]byte{8<<3 | 2, 0})
	p.Must(defineOp(again))
	p.imports("a-1")
	v := p.Core.View()
	defer v.Close()
	for b, err := range Definitions(v) {
		if err != nil {
			t.Fatal(err)
		}
		d, err := runop.DecodeStoredDefinition(b)
		if err != nil || string(d.Name) == "import" && string(d.KeyAttribute) != "customer" {
			t.Errorf("workflow %s has the key attribute %q, %v", d.Name, d.KeyAttribute, err)
		}
	}
}
