package server

import (
	"fmt"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

func TestAWaitForADeletedFirstRunNeedsTheRightsToItsSuccessor(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	payroll := workflows.Define("payroll", 1, func(ctx workflows.Context, left string) (string, error) {
		if left != "" {
			return "", workflows.ContinueAsNew(left[1:])
		}
		return "", workflows.Sleep(ctx, time.Hour)
	}, workflows.Options{RetentionAge: time.Hour, RetentionCount: 1})
	g := newGate(t)
	g.role("ann", "read workflows payroll")
	g.role("bob", "read workflows shop")
	g.workAs(access.Admin, payroll)
	first := g.startFlow(payroll, "r", "..").RunID()
	for {
		if _, err := g.admin.Run(g.ctx, first, client.Linearizable); event.CodeOf(err) == event.CodeNotFound {
			break
		} else if err != nil {
			t.Fatal(err)
		}
		time.Sleep(10 * time.Millisecond)
	}
	wait := func(as string) string {
		_, answer := g.ask(as, "Workflows/Wait", fmt.Sprintf(`{"id":"r","number":%d,"wait":1}`, first.Number))
		return answer
	}
	g.wantAnswer("a reader", wait("ann"), "RUNNING")
	g.wantAnswer("a stranger", wait("bob"), fmt.Sprintf(`there is no run r/%d"`, first.Number)) // and not the successor's number
}
