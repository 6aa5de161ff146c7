package engine

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/timers"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/queuerows"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runtimers"
)

// queueModel does random things to runs and steps in one queue. After each it judges the claims by what
// docs/guides/workflows/queues.md promises, with its own copy of the limits.
type queueModel struct {
	*plant
	t   *rapid.T
	now *int64
	seq uint64
	// inSteps: timers of runs have fired one after the other. A permit may rightly have gone out before
	// a more urgent claim came, or had room.
	inSteps bool
	// unseen has the last time at which a step got a permit between two timers, just before its run timed out.
	unseen  map[string]int64
	hadRoom map[[2]uint64]bool // the waiting claims whose keys had room at the last judgement

	atOnce, perKey, rate, keyRate int
	paused                        bool
	own                           map[string]int // at once, by key
	claims                        map[[2]uint64]queuerows.Claim
	grants                        map[string][]int64 // times since the rates were set, by key; "*": of all
	passed                        map[[2]uint64]int  // grants to others since a claim could have had one
}

var (
	modelIDs  = []string{"a-1", "a-2", "a-3", "a-4", "b-1", "b-2", "c-1", "o1", "o2"}
	modelKeys = []string{"a", "b", "c"}
)

const modelWeight = 2

func TestQueuesKeepTheirPromises(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	root := t.TempDir()
	rapid.Check(t, func(t *rapid.T) {
		dir, err := os.MkdirTemp(root, "")
		if err != nil {
			t.Fatal(err)
		}
		defer os.RemoveAll(dir)
		now := start2026
		m := &queueModel{
			plant: openPlant(t, dir, func() int64 { return now }), t: t, now: &now, atOnce: 1,
			own: map[string]int{}, grants: map[string][]int64{}, passed: map[[2]uint64]int{}, unseen: map[string]int64{},
		}
		defer func() { _ = m.Core.Close() }()
		m.Apply(core.FeatureCommit(feature.Newest, 0))
		m.define("order", 1)
		m.withImports(&queueLimits{AtOnce: n32(1)})
		actions := []func(){m.start, m.start, m.start, m.work, m.work, m.work, m.work, m.disturb, m.disturb, m.change, m.wait}
		for range 80 {
			actions[m.upTo(len(actions)-1)]()
			m.judge()
		}
		m.drain()
	})
}

func (m *queueModel) upTo(n int) int { return rapid.IntRange(0, n).Draw(m.t, "n") }

// some returns a run that exists; false: the one that was drawn does not.
func (m *queueModel) some() (Run, bool) {
	v := m.Core.View()
	defer v.Close()
	r, err := RunOf(v, modelIDs[m.upTo(len(modelIDs)-1)], 0)
	return r, err == nil
}

func (m *queueModel) start() {
	s := importOf(modelIDs[m.upTo(len(modelIDs)-1)], m.upTo(3))
	if s.Id[0] == 'o' {
		s.Type = "order"
	}
	s.Delay, s.Timeout = int64(m.upTo(4)/4)*int64(time.Second), int64(m.upTo(4)/4)*int64(2*time.Second)
	s.Conflict = edriv1.StartRun_Conflict(m.upTo(2))
	m.Do(startRunOp(s))
}

// work advances a run as a worker may.
func (m *queueModel) work() {
	r, ok := m.some()
	if !ok || r.Status != run.Running || r.Paused || r.Queued || slices.ContainsFunc(m.detailsOf(r.Number).Open, func(o Open) bool { return o.Kind == OpenDelay }) {
		return
	}
	a := &edriv1.AdvanceRun{Id: r.ID, Number: r.Number, Advance: r.Advance + 1, Nonce: r.Advance + 1, Busy: true}
	v := m.Core.View()
	entries, _ := rows.EntriesOf(v, r.Number, r.Entry+1)
	v.Close()
	for _, e := range entries {
		if a.Records = append(a.Records, entryRecord(e.Number)); e.Kind == run.KindPermitGranted && m.upTo(5) == 5 {
			a.Records[len(a.Records)-1].Reject = `{"type":"edri.timeout"}`
		}
	}
	recent := m.seq - min(uint64(m.upTo(4)), m.seq)
	switch choice := m.upTo(9); {
	case r.Type == "import" && choice < 7, choice == 9:
		end := completeRecord("1")
		end.GetEnd().Insist = true
		a.Records = append(a.Records, end)
	case r.Type == "import":
		a.Records = append(a.Records, continuesRecord())
	case choice < 5:
		m.seq++
		a.Records = append(a.Records, askRecord(m.seq, &edriv1.DeclaredQueue{Name: "imports"}, modelKeys[m.upTo(2)], m.upTo(3)))
	default:
		a.Records = append(a.Records, ownRecord(run.KindStepCompleted, fmt.Sprintf(`{"seq":%d}`, recent)))
	}
	m.Must(advanceRunOp(a))
}

func (m *queueModel) disturb() {
	r, ok := m.some()
	if !ok {
		return
	}
	switch m.upTo(6) {
	case 0:
		m.Do(cancelRunOp(r.ID, ""))
	case 1:
		m.Do(terminateRun(r.ID, ""))
	case 2:
		m.Do(resetRunOp(&edriv1.ResetRun{Id: r.ID, Revision: uint64(r.History[0].From), DropSignals: true}))
	case 3:
		m.lose(r.ID)
		for _, c := range m.allClaims() {
			if c.Seq != 0 && c.Number == r.Number && c.State == queuerows.ClaimHolds && c.Entry <= r.Entry && r.Busy {
				m.Fatalf("a lost worker keeps the permit of step %d", c.Seq)
			}
		}
	case 4:
		m.Reopen() // a new leader has only the rows
	default:
		m.Do(pauseRun(r.ID, !r.Paused, ""))
	}
}

func (m *queueModel) change() {
	switch key := modelKeys[m.upTo(2)]; m.upTo(3) {
	case 0:
		m.atOnce, m.perKey = m.upTo(3), m.upTo(2)
		m.Must(setImports(&queueLimits{AtOnce: n32(m.atOnce), AtOncePerKey: n32(m.perKey)}))
	case 1:
		m.rate, m.keyRate = m.upTo(3), m.upTo(2)
		clear(m.grants)
		m.Must(setImports(&queueLimits{Rate: n32(m.rate), RatePerKey: n32(m.keyRate)}))
	case 2:
		m.own[key] = m.upTo(2)
		m.Must(setQueueOp(&edriv1.SetQueue{Name: "imports", Key: key, KeyLimits: &edriv1.KeyLimits{AtOnce: n32(m.own[key]), Weight: n32(m.upTo(modelWeight))}}))
	default:
		m.paused = !m.paused && m.upTo(1) == 0
		m.Must(pauseQueueOf("imports", m.paused))
	}
}

func (m *queueModel) wait() {
	*m.now += int64(m.upTo(12)) * int64(100*time.Millisecond)
	m.inSteps = m.runTimerIsDue()
	m.ring()
}

func (m *queueModel) runTimerIsDue() (due bool) {
	v := m.Core.View()
	defer v.Close()
	err := timers.Each(v, rows.Table, func(t timers.Timer, payload []byte) error {
		due = due || t.Due <= *m.now && (payload[0] == runtimers.Delay || payload[0] == runtimers.Timeout)
		return nil
	})
	if err != nil {
		m.Fatalf("timers: %v", err)
	}
	return due
}

func (m *queueModel) allClaims() map[[2]uint64]queuerows.Claim {
	v := m.Core.View()
	defer v.Close()
	all := map[[2]uint64]queuerows.Claim{}
	for _, kind := range []byte{rows.KindRunClaim, rows.KindStepClaim} {
		it := v.Scan(rows.Table, []byte{kind}, []byte{kind + 1}, false)
		for it.Next() {
			c, err := queuerows.ParseClaim(rows.LastNumber(it.Key()[:9]), rows.LastNumber(it.Key()), it.Value())
			if err != nil {
				m.Fatalf("claim: %v", err)
			}
			all[[2]uint64{c.Number, c.Seq}] = *c
		}
		it.Close()
	}
	return all
}

// readLastPermits reads when the queue and a key have last used their rates.
func (m *queueModel) readLastPermits(key []byte) {
	v := m.Core.View()
	defer v.Close()
	name := []byte("imports")
	row, _ := v.Get(rows.Table, rows.NameKey(rows.KindQueue, name))
	q, err := queuerows.ParseQueue(name, row)
	if err != nil {
		m.Fatalf("queue: %v", err)
	}
	m.unseen["*"] = int64(q.Pace.Last)
	if row, _ = v.Get(rows.Table, q.KeyRow(key)); row != nil {
		k, err := queuerows.ParseKey(key, row)
		if err != nil {
			m.Fatalf("key: %v", err)
		}
		m.unseen[string(key)] = int64(k.Pace.Last)
	}
}

// rested reports whether a rate surely allows another permit.
func (m *queueModel) rested(key string, rate int) bool {
	times := m.grants[key]
	return rate == 0 || len(times) > 0 && *m.now-max(times[len(times)-1], m.unseen[key]) > int64(1040*time.Millisecond)/int64(rate)
}

func (m *queueModel) judge() {
	before, claims := m.claims, m.allClaims()
	m.claims = claims
	for id, was := range before {
		if _, remains := claims[id]; m.inSteps && !remains && was.State == queuerows.ClaimWaits {
			m.readLastPermits(was.Key)
		}
	}
	held := map[string]int{}
	var granted []queuerows.Claim
	for id, c := range claims {
		if was := before[id]; c.State == queuerows.ClaimHolds {
			held["*"]++
			held[string(c.Key)]++
			if was.State != queuerows.ClaimHolds || was.Arrival != c.Arrival || was.Entry != c.Entry {
				granted = append(granted, c)
			}
		}
	}
	limitOf := func(key string) int { return cmp.Or(m.own[key], m.perKey, 99) }
	for _, c := range granted {
		key := string(c.Key)
		if m.paused || held["*"] > cmp.Or(m.atOnce, 99) || held[key] > limitOf(key) {
			m.Fatalf("%+v is granted beyond a limit: %v are held", c, held)
		}
		for of, rate := range map[string]int{"*": m.rate, key: m.keyRate} {
			m.grants[of] = append(m.grants[of], *m.now)
			if times := m.grants[of]; rate > 0 && len(times) > rate && *m.now-times[len(times)-1-rate] < int64(time.Second) {
				m.Fatalf("%s got more than %d in a second: %v", of, rate, times)
			}
		}
	}
	hasRoom := map[[2]uint64]bool{}
	for id, c := range claims {
		key := string(c.Key)
		if c.State != queuerows.ClaimWaits || held[key] >= limitOf(key) || !m.rested(key, m.keyRate) {
			delete(m.passed, id)
			continue
		}
		if !m.paused && held["*"] < cmp.Or(m.atOnce, 99) && m.rested("*", m.rate) {
			m.Fatalf("a permit is idle beside %+v", c)
		}
		hasRoom[id] = true
		if !m.inSteps || m.hadRoom[id] {
			m.judgeOrder(id, c, granted)
		}
	}
	m.inSteps, m.hadRoom = false, hasRoom
	m.judgeOwners()
	m.check1(m.t)
	if m.t.Failed() {
		m.t.FailNow()
	}
}

// judgeOrder looks at the grants that went past a claim whose key has room.
func (m *queueModel) judgeOrder(id [2]uint64, c queuerows.Claim, granted []queuerows.Claim) {
	for _, g := range granted {
		switch same := string(g.Key) == string(c.Key); {
		case g.Priority > c.Priority, same && g.Priority == c.Priority && g.Arrival > c.Arrival:
			m.Fatalf("%+v went before %+v", g, c)
		case same && g.Priority == c.Priority:
			delete(m.passed, id)
		case g.Priority == c.Priority:
			if m.passed[id]++; m.passed[id] > 2*modelWeight*len(modelKeys) {
				m.Fatalf("%+v starves", c)
			}
		}
	}
}

// judgeOwners checks that each claim has a run, and that no run of the queue goes without a permit.
func (m *queueModel) judgeOwners() {
	v := m.Core.View()
	defer v.Close()
	owned := 0
	for _, id := range modelIDs {
		r, err := rows.FindRun(v, rows.Target{ID: []byte(id)})
		if err != nil || r.Status != rows.StatusRunning {
			continue
		}
		steps := 0
		for _, c := range m.claims {
			if c.Seq == 0 && c.Number == r.First || c.Seq != 0 && c.Number == r.Number {
				owned++
				steps += int(min(c.Seq, 1))
				if c.State == queuerows.ClaimSuspended && !r.Is(rows.FlagPaused) {
					m.Fatalf("%+v is suspended, and its run is not paused", c)
				}
			}
		}
		equal(m, "open of "+id, int(r.Open), steps)
		c, claims := m.claims[[2]uint64{r.First, 0}]
		if holds := claims && c.State == queuerows.ClaimHolds; string(r.Type) == "import" && (holds == r.Is(rows.FlagDelayed) || claims && !holds != r.Queued()) {
			m.Fatalf("run %s has the flags %b and the claim %+v", id, r.Flags, c)
		}
	}
	equal(m, "claims with a run", owned, len(m.claims))
}

// drain ends all runs. Nothing of the queue's work may be left.
func (m *queueModel) drain() {
	for _, id := range modelIDs {
		m.Do(terminateRun(id, ""))
		m.judge()
	}
	for _, key := range modelKeys {
		m.Must(setQueueOp(&edriv1.SetQueue{Name: "imports", Key: key, KeyLimits: &edriv1.KeyLimits{AtOnce: n32(0), Weight: n32(0)}}))
	}
	*m.now += int64(time.Minute)
	m.ring()
	for _, kind := range []byte{rows.KindQueueKey, rows.KindLine, rows.KindOldest, rows.KindTurn, rows.KindBusy, rows.KindRunClaim, rows.KindStepClaim} {
		equal(m, fmt.Sprintf("rows %c", kind), m.count(kind), 0)
	}
}
