package host_test

import (
	"context"
	"fmt"
	"net"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows"
)

func twoInARow(f *flow) {
	first := f.get(f.begin(`"op":"step","name":"first"`))
	f.returns("[%s,%s]", first, f.get(f.begin(`"op":"step","name":"second"`)))
}

func TestABusyWorkerMovesBetweenTwoSteps(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		s := h.connect(script{code: twoInARow})
		h.start("running", "")
		step := s.next("step")
		s.say(`{"move":{}}`)
		synctest.Wait()
		h.start("waiting", "")
		synctest.Wait()
		began := time.Now()
		s.say(`{"result":{"id":%d,"value":"old host"}}`, step.ID)
		contains(t, s.next("bye").line, `"moved":true`)
		equal(t, time.Since(began), 0)
		for _, b := range s.skipped {
			if b.kind == "step" || b.kind == "cancel" {
				t.Errorf("got %s during the move", b.line)
			}
		}
		h.connect(script{code: twoInARow, step: func(b body) string { return fmt.Sprintf(`"value":%d`, b.Attempt) }})
		h.returns("running", `["old host",1]`)
		h.returns("waiting", `[1,1]`)
	})
}

func TestAWorkerWithALongStepStaysAndKeepsWorking(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		s := h.connect(script{code: twoInARow})
		h.start("long", "")
		long := s.next("step")
		for i, wait := range []time.Duration{time.Second, 0} { // the second request is too early for another hold
			s.say(`{"move":{}}`)
			synctest.Wait()
			began := time.Now()
			h.start(fmt.Sprint("new", i), "")
			s.next("step")
			equal(t, time.Since(began), wait)
		}
		time.Sleep(time.Minute)
		s.say(`{"result":{"id":%d,"value":1}}`, long.ID)
		equal(t, s.next("step").Name, "second")
	})
}

func TestAStepWithOneAttemptPostponesAMove(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		s := h.connect(script{code: onceThenAgain, step: echo})
		for _, id := range []string{"before", "after"} {
			h.start(id, "")
			h.returns(id, "[null,null]")
			s.say(`{"move":{}}`)
			time.Sleep(11 * time.Minute)
		}
		s.say(`{"move":{}}`)
		contains(t, s.next("bye").line, `"moved":true`)
	})
}

// slowCommits is a cluster that holds back the advances with one kind of record, until release is closed.
type slowCommits struct {
	workflows.Cluster
	kind    string
	release chan struct{}
}

func (c slowCommits) Work(ctx context.Context, w run.Worker) (run.Session, error) {
	s, err := c.Cluster.Work(ctx, w)
	return slowSession{s, c}, err
}

type slowSession struct {
	run.Session
	cluster slowCommits
}

func (s slowSession) Send(r run.Reply) {
	isSlow := func(record run.Record) bool { return record.Kind == s.cluster.kind }
	if r.Advance != nil && slices.ContainsFunc(r.Advance.Records, isSlow) {
		<-s.cluster.release
	}
	s.Session.Send(r)
}

func (h *harness) connectWithSlowCommits(kind string, sc script) (s *sdk, release chan struct{}) {
	cluster := slowCommits{h.Cluster, kind, make(chan struct{})}
	near, far := net.Pipe()
	h.conns.Go(func() { _ = h.host.Serve(h.t.Context(), far, cluster) })
	s = newSDK(h.t, near, sc).greet()
	synctest.Wait()
	return s, cluster.release
}

func TestAnElectionDuringAMoveRepeatsNoStep(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		s, release := h.connectWithSlowCommits(workflows.KindStepCompleted, script{code: twoInARow})
		h.start("r", "")
		s.say(`{"result":{"id":%d,"value":"old host"}}`, s.next("step").ID)
		s.say(`{"move":{}}`)
		synctest.Wait()
		h.CutSessions()
		close(release)
		contains(t, s.next("bye").line, `"moved":true`)
		h.connect(script{code: twoInARow, step: func(body) string { return `"value":"new host"` }})
		h.returns("r", `["old host","new host"]`)
	})
}

func TestAWorkerStaysWhileTheStartOfAStepWithOneAttemptIsCommitted(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		s, release := h.connectWithSlowCommits(workflows.KindStepStarted, script{code: onceThenAgain})
		h.start("long", "")
		synctest.Wait()
		s.say(`{"move":{}}`)
		synctest.Wait()
		close(release)
		twoSteps(s)
		h.start("next", "")
		equal(t, s.next("step").Run, "next")
	})
}

func TestAMoveRepeatsNoDelivery(t *testing.T) {
	slow.Test(t)
	n := newNode(t)
	n.subscribe("order")
	const events = 60
	for range events {
		n.must(n.Append(n.ctx, "in", event.ExpectAny, event.Event{Type: "order", Source: "/test"}))
	}
	handled, hosts := map[string]bool{}, 0
	for ; len(handled) < events; hosts++ {
		s := n.connect(script{hello: `"subscriptions":[{"name":"order","concurrency":4}]`})
		for b := range s.in {
			switch b.kind {
			case "deliver":
				equal(t, b.Attempt, 1)
				equal(t, handled[string(b.Event)], false)
				handled[string(b.Event)] = true
				s.say(`{"move":{}}`)
				s.say(`{"ack":{"id":%d}}`, b.ID)
			case "ping":
				n.must(n.ctx.Err())
				s.say(`{"move":{}}`)
			case "abort", "bye":
				contains(t, b.line, `"moved":true`)
			}
		}
		n.must(n.ctx.Err())
	}
	equal(t, hosts > 1, true)
}
