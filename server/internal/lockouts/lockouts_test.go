package lockouts

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
)

// alarms is a Node.
type alarms map[string]core.PrivateAlarm

func (a alarms) PrivateAlarm(subject string, alarm core.PrivateAlarm) { a[subject] = alarm }
func (a alarms) ClearAlarm(subject string)                            { delete(a, subject) }

// blockedOrders is a Leader at which only the runs of the workflow "order" wait.
type blockedOrders struct{ Leader }

func (blockedOrders) WorkflowVersions(_ context.Context, workflow string) ([]client.WorkflowVersions, error) {
	if workflow != "order" && workflow != "" {
		return nil, nil
	}
	return []client.WorkflowVersions{{Workflow: "order", Versions: []client.VersionUse{{Waiting: 1}}}}, nil
}

func TestHarmlessRefusalsDoNotCrowdOutAnAlarm(t *testing.T) {
	t.Parallel()
	var w Watcher
	refuse := func(workflow string) {
		w.Refused("token/team", core.Right{Verb: core.Work, Object: core.Workflows, Name: workflow}, core.Right{}, func() bool { return false })
	}
	raised := alarms{}
	for round := range 3 {
		for i := range maxRefusals {
			refuse(fmt.Sprint("idle-", round, "-", i))
		}
		if round == 0 {
			refuse("order")
		}
		w.check(t.Context(), raised, blockedOrders{})
	}
	if len(raised) != 1 || len(w.refusals) != maxRefusals {
		t.Errorf("%d refusals have raised %v", len(w.refusals), raised)
	}
}

func TestAnAlarmAboutEffectsHidesNamesThatTheHandlerDidNotSend(t *testing.T) {
	t.Parallel()
	right := core.Right{Verb: core.Append, Object: core.Streams, Name: "payroll/7", Of: "the delayed event 1"}
	text := refusal{object: core.Subscriptions, name: "mail", ofEffects: true, principal: "token/team", right: right}.alarm().Text
	if strings.Contains(text, right.Name) || !strings.Contains(text, right.Of) {
		t.Errorf("the subscription's readers see %q", text)
	}
}

func TestAGuessEndsAfterAnHourAndNeverReplacesANamedRefusal(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var w Watcher
		raised := alarms{}
		expect := func(want string) {
			t.Helper()
			for range 2 {
				w.check(t.Context(), raised, blockedOrders{})
			}
			if got := fmt.Sprint(raised); !strings.Contains(got, want) {
				t.Errorf("the alarms are %s, want %q", got, want)
			}
		}
		w.ShutOut(core.Workflows)
		expect("order may be blocked")
		time.Sleep(forgetAfter + time.Second)
		expect("map[]")
		w.Refused("token/team", core.Right{Verb: core.Work, Object: core.Workflows, Name: "order"}, core.Right{}, func() bool { return false })
		w.ShutOut(core.Workflows)
		expect("token/team lacks")
	})
}
