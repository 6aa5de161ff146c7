package server

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

func (g *gate) grant(role string, grants ...client.Grant) {
	g.Helper()
	g.fine(g.admin.SetRole(g.ctx, client.Role{Name: role, Grants: grants}))
}

func mayOn(verb, object, name string) client.Grant {
	return client.Grant{May: []string{verb}, Names: map[string][]string{object: {name}}}
}

func TestAMissingRightRefusesOrBlocksTheErasureOfAnOwner(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	const name = "customer/c-3"
	g.put(name, "signed.up", "1")
	must[event.Position](t)(g.admin.Bucket("default").Put(g.ctx, name+"/hidden", []byte("x"), client.PutOptions{}))
	g.fine(g.admin.Define(g.ctx, workflows.Definition{Name: "billing", Version: 1}))
	run, _, err := g.admin.StartRun(g.ctx, workflows.Start{Type: "billing", ID: name + "/b-1"})
	g.fine(err)
	all := []client.Grant{mayOn("erase", "streams", "customer/*"), mayOn("control", "workflows", "billing"), mayOn("write", "keys", "default/customer/*")}
	g.grant("eraser", all...)
	g.bind("ann", "eraser")
	owner := g.as("ann").Owner(name)

	// A role from before the verb erase gains nothing.
	old := client.Grant{May: []string{"read", "control"}, Names: map[string][]string{"streams": {"*"}, "subscriptions": {"*"}}}
	for lacks, grants := range map[string][]client.Grant{
		`{may: [erase], streams: ["customer/c-3"]}`:         {old, all[1], all[2]},
		`{may: [erase], streams: ["customer/c-3/*"]}`:       {mayOn("erase", "streams", name), all[1], all[2]},
		"workflows: [...]} for a run of owner customer/c-3": {all[0], all[2]},
		"keys: [...]} for a key of owner customer/c-3":      {all[0], all[1]},
	} {
		g.grant("eraser", grants...)
		_, showErr := owner.Show(g.ctx)
		_, eraseErr := owner.StartErasure(g.ctx, client.TerminateOpenRuns)
		for _, err := range []error{showErr, eraseErr} {
			if event.CodeOf(err) != event.CodeDenied || !strings.Contains(err.Error(), lacks) {
				t.Errorf("got %v, want that it lacks %s", err, lacks)
			}
		}
	}

	// The erasure waits for the canceled run, which has no worker. Meanwhile its starter loses a right.
	g.grant("eraser", all...)
	must[client.OwnerErasure](t)(owner.StartErasure(g.ctx, client.CancelOpenRuns))
	g.grant("eraser", all[:2]...)
	if _, err := owner.WaitErased(g.ctx, nil); event.CodeOf(err) != event.CodeCheckFailed || !strings.Contains(err.Error(), "token/ann lacks the right") {
		t.Fatalf("got %v, want a blocked erasure", err)
	}
	g.shows("true", func() (string, error) {
		return strconv.FormatBool(strings.Contains(g.alarmsFor(g.admin), "the erasure of owner customer/c-3 is blocked")), nil
	})
	g.fine(g.admin.TerminateRun(g.ctx, run, ""))
	if events := g.read(access.Admin, client.Query{Stream: name}); len(events) != 1 {
		t.Errorf("the blocked erasure has left %d events, want 1", len(events))
	}

	g.grant("eraser", all...)
	g.shows("done", func() (string, error) {
		e, err := owner.Erasure(g.ctx)
		return e.Phase, err
	})
	var audit []string
	for _, e := range g.read(access.Admin, client.Query{Stream: event.AuditStream, Actor: "token/ann", TypePrefix: "edri.owner."}) {
		audit = append(audit, e.Type)
	}
	if got := strings.Join(audit, " "); got != "edri.owner.erasing edri.owner.erased" {
		t.Errorf("the audit has %q", got)
	}
}

func TestAHeldFeatureLevelRefusesOwners(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	cfg := single(t)
	cfg.HoldFeatureLevel = true
	g := newGateOf(t, cfg)
	_, err := g.admin.Owner("customer/c-3").StartErasure(g.ctx, client.RefuseOpenRuns)
	if event.CodeOf(err) != event.CodeInvalid || !strings.Contains(err.Error(), "need feature level 8") {
		t.Errorf("got %v, want a refusal that names the level", err)
	}
}

// The streams of an erased owner count as purged, so the same name can begin again. A second erasure has its own receipt.
func TestAnErasedOwnerCanReturn(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	owner := g.admin.Owner("customer/c-3")
	var receipts []client.OwnerErasure
	for range 2 {
		must[client.Appended](t)(g.admin.Append(g.ctx, owner.Name, event.ExpectAny, event.Event{ID: "1", Source: "/s", Type: "signed.up"}))
		receipts = append(receipts, must[client.OwnerErasure](t)(owner.Erase(g.ctx, client.RefuseOpenRuns)))
	}
	want := client.OwnerCounts{Streams: 1, Events: 1}
	if first, second := receipts[0], receipts[1]; first.Counts != want || second.Counts != want || second.Position <= first.Receipt {
		t.Errorf("the receipts are %+v", receipts)
	}
}

// The end of a parent also ends its children, while the erasure is about to terminate them.
func TestARunThatEndsByItselfDoesNotBlockAnErasure(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	const children = 200
	g := newGate(t)
	wait := func(ctx workflows.Context, _ string) (string, error) { return "", workflows.Sleep(ctx, time.Hour) }
	child := workflows.Define("child", 1, wait)
	parent := workflows.Define("parent", 1, func(ctx workflows.Context, in string) (string, error) {
		for range children {
			child.StartChild(ctx, in, workflows.ChildOptions{OnClose: workflows.CloseTerminate})
		}
		return wait(ctx, in)
	})
	defer g.workAs(access.Admin, parent, child)()
	owner := g.admin.Owner("customer/c-3")
	g.startFlow(parent, owner.Name, "")
	g.shows(strconv.Itoa(children+1), func() (string, error) {
		report, err := owner.Show(g.ctx)
		return strconv.Itoa(int(report.Counts.OpenRuns)), err
	})
	receipt, err := owner.Erase(g.ctx, client.TerminateOpenRuns)
	if err != nil || receipt.Counts.Runs != children+1 {
		t.Errorf("got %+v, %v", receipt, err)
	}
}
