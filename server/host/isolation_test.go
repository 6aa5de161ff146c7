package host_test

import (
	"context"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/workflowstest"
)

func TestAHugeTurnPausesOnlyItsRun(t *testing.T) {
	slow.Test(t)
	for name, c := range map[string]struct {
		command string
		lines   int
	}{
		"refused operations count":       {`{"op":"step"}`, 15},
		"beyond the connection's budget": {`{"op":"timer","ms":1000000}`, 100},
		"commands that keep nothing":     {`{"op":"peek"}`, 100},
	} {
		t.Run(name, func(t *testing.T) {
			inMemory(t, func(t *testing.T, h *harness) {
				h.host.SetLimits(4*mebibyte, 1<<30)
				s := h.connect(script{})
				h.start("greedy", "")
				greedy := s.next("turn").Copy
				for range c.lines {
					s.say(`{"did":{"copy":%d,"more":true,"do":[%s]}}`, greedy, strings.Repeat(","+c.command, 100)[1:])
				}
				h.start("modest", "")
				s.say(`{"did":{"copy":%d,"do":[{"op":"return","value":1}]}}`, s.next("turn").Copy)
				h.returns("modest", "1")
				contains(t, h.paused(), "too much of the host's memory")
			})
		})
	}
}

// cuttable is a cluster from which a host can be cut off.
type cuttable struct {
	*workflowstest.Cluster
	leaderless, refuses atomic.Bool
	session             atomic.Pointer[run.Session]
}

func (c *cuttable) HasLeader() bool { return !c.leaderless.Load() }

func (c *cuttable) Work(ctx context.Context, w run.Worker) (run.Session, error) {
	if c.refuses.Load() {
		return nil, event.Errorf(event.CodeUnavailable, "no route")
	}
	s, err := c.Cluster.Work(ctx, w)
	c.session.Store(&s)
	return s, err
}

func TestAHostThatIsCutOffSendsItsWorkerOnInTime(t *testing.T) {
	for name, cut := range map[string]func(*cuttable){
		"a node without a leader": func(c *cuttable) { c.leaderless.Store(true) },
		"a host without a session": func(c *cuttable) {
			c.refuses.Store(true)
			(*c.session.Load()).Close(false)
		},
	} {
		t.Run(name, func(t *testing.T) {
			inMemory(t, func(t *testing.T, h *harness) {
				cluster := &cuttable{Cluster: h.Cluster}
				election := func(d time.Duration) {
					cluster.leaderless.Store(true)
					<-time.After(d)
					cluster.leaderless.Store(false)
					<-time.After(time.Second)
				}
				near, far := net.Pipe()
				h.conns.Go(func() { _ = h.host.Serve(t.Context(), far, cluster) })
				old := newSDK(t, near, script{code: onceThenAgain}).greet()
				election(3 * time.Second) // a worker without attempts stays
				h.start("r", "")
				once, other := twoSteps(old)
				election(700 * time.Millisecond)
				synctest.Wait()
				conns, _ := h.host.Load()
				equal(t, conns, 1)

				began := time.Now()
				cut(cluster)
				contains(t, old.next("bye").line, "does not reach a leader", `"retry":true`)
				equal(t, time.Since(began) <= time.Second, true)
				h.connect(script{hello: holding(workflowW, 0, once, other), code: onceThenAgain, step: func(body) string { return `"value":1` }})
				h.returns("r", "[1,1]")
				equal(t, h.kinds("r"), "started step.started step.completed step.completed completed")
			})
		})
	}
}

// alarms has the text of the one alarm.
type alarms struct{ text atomic.Value }

func (a *alarms) WorkflowAlarm(_, _, what string) { a.text.Store(what) }
func (a *alarms) ClearAlarm(string)               { a.text.Store("") }

func (a *alarms) after(d time.Duration) string {
	<-time.After(d)
	text, _ := a.text.Load().(string)
	return text
}

func TestAnAbandonedStepThatSucceedsRaisesAnAlarm(t *testing.T) {
	inMemory(t, func(t *testing.T, h *harness) {
		raised := new(alarms)
		h.host.Alarms = raised
		s := h.connect(script{code: func(f *flow) {
			step := f.begin(`"op":"step","name":"book"`)
			f.get(f.begin(`"op":"timer","ms":1000`))
			f.command(`"op":"cancel","seq":%d,"timedOut":true`, step)
			f.get(step)
			f.returns("1")
		}})
		endLate := func(id, result string) {
			h.start(id, "")
			step := s.next("step")
			h.returns(id, "1")
			s.say(`{"result":{"id":%d,%s}}`, step.ID, result)
		}
		endLate("fails", `"error":{"type":"full"}`)
		equal(t, raised.after(time.Second), "")
		endLate("succeeds", `"value":"booked"`)
		contains(t, raised.after(time.Second), "abandoned step of workflow w has succeeded")
		s.cut()
		equal(t, raised.after(time.Hour), "")
	})
}
