package server

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

// shop has an order that waits until it is canceled. Its input says how its compensation refunds.
type shop struct {
	*gate
	owner         client.Owner
	order, refund *workflows.Function[string, string]
	isDown        atomic.Bool
	refunds       atomic.Int32
}

const shopOrder = "customer/c-3/order"

func newShop(t *testing.T) *shop {
	s := &shop{gate: newGate(t)}
	s.owner = s.admin.Owner("customer/c-3")
	bank := func(name string, refunds int32) workflows.Step[string, string] {
		return workflows.NewStep(name, func(context.Context, string) (string, error) {
			if s.isDown.Load() {
				return "", errors.New("the bank is down")
			}
			s.refunds.Add(refunds)
			return "", nil
		}, workflows.StepOptions{Retry: workflows.Retry{Attempts: 2, Initial: time.Millisecond}})
	}
	reserve, pay := bank("reserve", 0), bank("pay", 1)
	// The sleep outlasts several steps of the erasure. On a slow machine, the tests only notice less.
	s.refund = workflows.Define("refund", 1, func(ctx workflows.Context, _ string) (string, error) {
		if _, err := reserve.Do(ctx, ""); err != nil {
			return "", err
		}
		if err := workflows.Sleep(ctx, time.Second); err != nil {
			return "", err
		}
		return pay.Do(ctx, "")
	})
	s.order = workflows.Define("order", 1, func(ctx workflows.Context, how string) (string, error) {
		workflows.Compensate(ctx, func(ctx workflows.Context) (err error) {
			switch how {
			case "step":
				_, err = pay.Do(ctx, "")
			case "child":
				_, err = s.refund.RunChild(ctx, "")
			case "abandoned":
				s.refund.StartChild(ctx, "", workflows.ChildOptions{OnClose: workflows.CloseAbandon})
			case "spawned":
				_, err = s.refund.Spawn(ctx, "", workflows.StartOptions{ID: "customer/c-3/refund"})
			}
			return err
		})
		return "", workflows.Sleep(ctx, time.Hour)
	})
	s.workAs(access.Admin, s.order, s.refund)
	return s
}

// place starts the order, and waits until it sleeps.
func (s *shop) place(how string) {
	s.startFlow(s.order, shopOrder, how)
	s.shows("true", func() (string, error) {
		r, err := s.admin.Run(s.ctx, client.RunID{ID: shopOrder}, client.Linearizable)
		return strconv.FormatBool(r.Events > 1), err
	})
}

func (s *shop) wantRefusal(err error, text string) {
	s.Helper()
	if event.CodeOf(err) != event.CodeCheckFailed || !strings.Contains(err.Error(), text) {
		s.Fatalf("got %v, want check_failed with %q", err, text)
	}
}

func (s *shop) wantErased(refunds int32) {
	s.Helper()
	s.shows("done", func() (string, error) {
		e, err := s.owner.Erasure(s.ctx)
		return e.Phase, err
	})
	if got := s.refunds.Load(); got != refunds {
		s.Errorf("got %d refunds, want %d", got, refunds)
	}
}

func TestAnErasureLetsTheRunsThatACompensationStartsFinish(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for _, how := range []string{"child", "abandoned", "spawned"} {
		t.Run(how, func(t *testing.T) {
			t.Parallel()
			s := newShop(t)
			s.place(how)
			must[client.OwnerErasure](t)(s.owner.Erase(s.ctx, client.CancelOpenRuns))
			s.wantErased(1)
		})
	}
}

func TestAnErasureLeavesAChildToItsOpenParent(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	s := newShop(t)
	s.place("child")
	s.fine(s.admin.CancelRun(s.ctx, client.RunID{ID: shopOrder}, ""))
	s.shows("2", func() (string, error) {
		report, err := s.owner.Show(s.ctx)
		return fmt.Sprint(report.Counts.Runs), err
	})
	must[client.OwnerErasure](t)(s.owner.Erase(s.ctx, client.CancelOpenRuns))
	s.wantErased(1)
}

func TestAnErasureCancelsAbandonedChildrenAndUnrelatedNewRuns(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	wait := func(ctx workflows.Context, _ string) (string, error) { return "", workflows.Sleep(ctx, time.Hour) }
	child := workflows.Define("child", 1, wait)
	parent := workflows.Define("parent", 1, func(ctx workflows.Context, in string) (string, error) {
		child.StartChild(ctx, in, workflows.ChildOptions{OnClose: workflows.CloseAbandon})
		return wait(ctx, in)
	})
	stop := g.workAs(access.Admin, parent, child)
	owner := g.admin.Owner("customer/c-3")
	g.startFlow(parent, owner.Name, "")
	g.shows("2", func() (string, error) {
		report, err := owner.Show(g.ctx)
		return fmt.Sprint(report.Counts.OpenRuns), err
	})
	stop()
	must[client.OwnerErasure](t)(owner.StartErasure(g.ctx, client.CancelOpenRuns))
	g.startFlow(child, owner.Name+"/late", "")
	g.workAs(access.Admin, parent, child)
	if receipt := must[client.OwnerErasure](t)(owner.WaitErased(g.ctx, nil)); receipt.Counts.Runs != 3 {
		t.Errorf("got %+v, want 3 runs", receipt.Counts)
	}
}

func TestAnErasureCancelsANewRunThatReusesAnID(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	inbox := workflows.Define("inbox", 1, func(ctx workflows.Context, _ string) (string, error) { return "", workflows.Sleep(ctx, time.Hour) })
	stop := g.workAs(access.Admin, inbox)
	owner := g.admin.Owner("customer/c-3")
	g.startFlow(inbox, owner.Name+"/reused", "")
	g.fine(g.admin.TerminateRun(g.ctx, client.RunID{ID: owner.Name + "/reused"}, ""))
	g.startFlow(inbox, owner.Name+"/open", "")
	g.shows("true", func() (string, error) {
		r, err := g.admin.Run(g.ctx, client.RunID{ID: owner.Name + "/open"}, client.Linearizable)
		return strconv.FormatBool(r.Events > 1), err
	})
	stop() // so the erasure waits for the open run
	must[client.OwnerErasure](t)(owner.StartErasure(g.ctx, client.CancelOpenRuns))
	g.startFlow(inbox, owner.Name+"/reused", "")
	g.workAs(access.Admin, inbox)
	must[client.OwnerErasure](t)(owner.WaitErased(g.ctx, nil))
}

func TestAFailedCompensationBlocksAnErasure(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for _, remedy := range []string{"retry", "dismiss", "terminate"} {
		t.Run(remedy, func(t *testing.T) {
			t.Parallel()
			s, order := newShop(t), client.RunID{ID: shopOrder}
			s.isDown.Store(true)
			s.place("step")
			_, err := s.owner.Erase(s.ctx, client.CancelOpenRuns)
			s.wantRefusal(err, "a compensation has failed")
			s.isDown.Store(false)
			var refunds int32
			switch remedy {
			case "retry":
				must[client.RunID](t)(s.admin.RetryFailedRun(s.ctx, order, "", ""))
				refunds = 1
			case "dismiss":
				s.fine(s.admin.DismissRun(s.ctx, order, ""))
			case "terminate":
				must[client.OwnerErasure](t)(s.owner.StartErasure(s.ctx, client.TerminateOpenRuns))
			}
			s.wantErased(refunds)
		})
	}
}

func TestAnEarlierFailureRefusesAnErasureAndItsRetryIsNotCanceled(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	s, refund := newShop(t), client.RunID{ID: "customer/c-3/refund"}
	s.isDown.Store(true)
	if _, err := s.startFlow(s.refund, refund.ID, "").Result(s.ctx); err == nil {
		t.Fatal("the refund has succeeded")
	}
	_, err := s.owner.StartErasure(s.ctx, client.RefuseOpenRuns)
	s.wantRefusal(err, "1 unresolved run, such as customer/c-3/refund/")
	_, err = s.owner.Erase(s.ctx, client.CancelOpenRuns)
	s.wantRefusal(err, "1 unresolved run")

	s.isDown.Store(false)
	must[client.RunID](t)(s.admin.RetryFailedRun(s.ctx, refund, "", ""))
	must[client.OwnerErasure](t)(s.owner.Erase(s.ctx, client.CancelOpenRuns))
	s.wantErased(1)
}
