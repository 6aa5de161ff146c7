package server

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/core/blobs"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/blob"
	"github.com/edri-io/edri/managers"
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
	if e := must[client.OwnerErasure](t)(owner.StartErasure(g.ctx, client.CancelOpenRuns)); e.Counts.OpenRuns != 1 {
		t.Errorf("the first answer has %d open runs, want 1", e.Counts.OpenRuns)
	}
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

// converter runs a workflow whose child always has the id convert-1, and continues as new once. The returned function
// waits for a run with the given input, and returns the child's first run.
func (g *gate) converter() func(id, input string) client.RunID {
	child := workflows.Define("child", 1, func(_ workflows.Context, in string) (string, error) {
		if rest, found := strings.CutPrefix(in, "first "); found {
			return "", workflows.ContinueAsNew(rest)
		}
		return in, nil
	})
	parent := workflows.Define("parent", 1, func(ctx workflows.Context, in string) (string, error) {
		return child.RunChild(ctx, "first "+in, workflows.ChildOptions{ID: "convert-1", Reuse: "always"})
	})
	g.workAs(access.Admin, parent, child)
	return func(id, input string) client.RunID {
		must[string](g.T)(g.startFlow(parent, id, input).Result(g.ctx))
		last := must[client.Run](g.T)(g.admin.Run(g.ctx, client.RunID{ID: "convert-1"}, client.Linearizable))
		return client.RunID{ID: "convert-1", Number: last.First}
	}
}

func TestAnErasureTakesOnlyTheOwnersHistoriesOfAReusedChildID(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	must[client.Retention](t)(g.admin.SetRetention(g.ctx, client.RetentionChange{KeepRunHistory: new(true)}))
	convert := g.converter()
	histories := func() (text string) {
		for _, e := range g.read(access.Admin, client.Query{Stream: "run/convert-1"}) {
			text += fmt.Sprintln(e.ID, string(e.Data))
		}
		return text
	}
	// Both owners have a deleted run and an existing one.
	g.fine(g.admin.DeleteRun(g.ctx, convert("customer/b", "blue")))
	want := histories()
	g.fine(g.admin.DeleteRun(g.ctx, convert("customer/a", "red")))
	both := histories()
	convert("customer/c", "green")
	want += strings.TrimPrefix(histories(), both)

	must[client.OwnerErasure](t)(g.admin.Owner("customer/a").Erase(g.ctx, client.RefuseOpenRuns))
	if got := histories(); got != want || !strings.Contains(got, "first blue") {
		t.Errorf("the histories are\n%s\nwant\n%s", got, want)
	}
}

func TestAnErasureTakesUploadsAndTheLateBlobsOfAChild(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	convert, store, uploads := g.converter(), blobs.Store{Node: g.Node()}, 0
	abandon := func(name string) {
		uploads++
		u := blob.Upload{Name: name, Key: fmt.Sprintf("%016d", uploads)}
		must[*blob.Info](t)(store.Begin(g.ctx, u, blob.Options{}))
		g.fine(store.Write(g.ctx, u, 0, []byte("part")))
	}
	var ids []string
	for _, owner := range []string{"customer/b", "customer/a", "customer/c"} {
		convert(owner, "")
		ids = append(ids, must[client.Blob](t)(g.admin.PutBlob(g.ctx, "convert-1", strings.NewReader(owner), client.BlobOptions{})).ID)
		abandon("convert-1")
	}
	for range 200 { // more than ten rounds would delete, with one operation each
		abandon("customer/a/scan")
	}
	for _, owner := range []string{"customer/a", "customer/c"} {
		must[client.OwnerErasure](t)(g.admin.Owner(owner).Erase(g.ctx, client.RefuseOpenRuns))
	}
	g.wantBlob(g.admin, ids[0], []byte("customer/b"))
	if u := must[client.BlobUsage](t)(g.admin.BlobUsage(g.ctx)); u.Blobs != 1 || u.Uploads != 1 {
		t.Errorf("got %+v, want only the blob and the upload of customer/b", u)
	}
}

func TestAnErasureTakesTheBlobOfADeletedChild(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	convert := g.converter()
	var ids []string
	for _, owner := range []string{"customer/a", "customer/b"} {
		first := convert(owner+"/doc", "")
		for _, name := range []string{"convert-1", "convert-1/pages/1"} {
			ids = append(ids, must[client.Blob](t)(g.admin.PutBlob(g.ctx, name, strings.NewReader(owner), client.BlobOptions{})).ID)
		}
		for _, run := range []client.RunID{first, {ID: "convert-1"}, {ID: owner + "/doc"}} {
			g.fine(g.admin.DeleteRun(g.ctx, run))
		}
	}
	receipt := must[client.OwnerErasure](t)(g.admin.Owner("customer/a").Erase(g.ctx, client.RefuseOpenRuns))
	g.wantBlob(g.admin, ids[2], []byte("customer/b"))
	g.wantBlob(g.admin, ids[3], []byte("customer/b"))
	if u := must[client.BlobUsage](t)(g.admin.BlobUsage(g.ctx)); u.Blobs != 2 || receipt.Counts.Blobs != 2 {
		t.Errorf("%d blobs are left, and %d erased; want 2 and 2", u.Blobs, receipt.Counts.Blobs)
	}
}

func TestABlobThatChildrenOfTwoOwnersHavePutGoesWithTheLastOwner(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	convert, digest := g.converter(), fmt.Sprintf("%x", sha256.Sum256([]byte("form")))
	var id string
	// The second put uploads the bytes again, and the third one skips the upload.
	for _, put := range [][2]string{{"customer/a", ""}, {"customer/b", ""}, {"customer/c", digest}} {
		convert(put[0], "")
		id = must[client.Blob](t)(g.admin.PutBlob(g.ctx, "convert-1", strings.NewReader("form"), client.BlobOptions{SHA256: put[1]})).ID
	}
	for _, owner := range []string{"customer/a", "customer/b", "customer/c"} {
		g.wantBlob(g.admin, id, []byte("form"))
		if receipt := must[client.OwnerErasure](t)(g.admin.Owner(owner).Erase(g.ctx, client.RefuseOpenRuns)); receipt.Counts.Blobs != 1 {
			t.Errorf("the receipt of %s counts %d blobs, want 1", owner, receipt.Counts.Blobs)
		}
	}
	if u := must[client.BlobUsage](t)(g.admin.BlobUsage(g.ctx)); u.Blobs != 0 {
		t.Errorf("%d blobs are left after the last owner", u.Blobs)
	}
}

func TestAnErasureTakesTheBlobOfARunThatItsFilterSelects(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	ids := map[string]string{}
	for _, name := range []string{"old", "other"} {
		g.fine(g.admin.Define(g.ctx, workflows.Definition{Name: name, Version: 1}))
		_, _, err := g.admin.StartRun(g.ctx, workflows.Start{Type: name, ID: name + "-7"})
		g.fine(err)
		ids[name] = must[client.Blob](t)(g.admin.PutBlob(g.ctx, name+"-7", strings.NewReader(name), client.BlobOptions{})).ID
	}
	owner := g.admin.Owner("customer/a")
	owner.Runs = "type = 'old'"
	must[client.OwnerErasure](t)(owner.Erase(g.ctx, client.TerminateOpenRuns))
	g.wantBlob(g.admin, ids["other"], []byte("other"))
	if u := must[client.BlobUsage](t)(g.admin.BlobUsage(g.ctx)); u.Blobs != 1 {
		t.Errorf("%d blobs are left, want only that of the other run", u.Blobs)
	}
}

func TestAReceiptNamesTheResponseToARequestThatARuleHasDeleted(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	cfg := single(t)
	g := newGateOf(t, cfg)
	g.answer(g.admin, 1, func(context.Context, article) (price, error) { return price{3}, nil })
	owner := g.admin.Owner("customer/c-3")
	g.shows("true", func() (string, error) {
		_, err := client.Call(g.ctx, g.admin, askPrice, article{"tea"}, client.RequestOptions{Stream: owner.Name + "/asks"})
		return strconv.FormatBool(err == nil), err
	})
	// The router holds an answered request for an hour.
	g.restartWith(cfg, Options{Tune: func(c *consensus.Config) {
		c.Clock = func() time.Time { return time.Now().Add(2 * time.Hour) }
	}})
	owner = g.admin.Owner(owner.Name)
	must[[]client.RetentionRule](t)(g.admin.SetRetentionRule(g.ctx, client.RetentionRule{StreamPrefix: "customer/", Age: time.Second}))
	g.shows("0 <nil>", func() (string, error) {
		report, err := owner.Show(g.ctx)
		return fmt.Sprint(report.Counts.Events, err), err
	})
	g.fine(g.admin.WaitErased(g.ctx, must[event.Position](t)(g.admin.Erase(g.ctx)), nil))

	shown := must[client.OwnerReport](t)(owner.Show(g.ctx))
	receipt := must[client.OwnerErasure](t)(owner.Erase(g.ctx, client.RefuseOpenRuns))
	responses := g.read(access.Admin, client.Query{TypePrefix: "price.asked.response"})
	if len(responses) != 1 {
		t.Fatalf("%d responses are left, want 1", len(responses))
	}
	want := client.Unreached{Kind: "responses", Name: responses[0].Position.String(), Count: 1}
	if !slices.Contains(shown.Unreached, want) || !slices.Contains(receipt.Unreached, want) {
		t.Errorf("the dry run has %+v, and the receipt %+v; want %+v", shown.Unreached, receipt.Unreached, want)
	}
}

func TestAnErasureWaitsOnlyForTheHandlersThatHaveItsEvents(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	owner := g.admin.Owner("customer/c-3")
	began, release := make(chan struct{}, 1), make(chan struct{})
	m := must[*managers.Manager](t)(managers.New("slow", managers.Config{}))
	managers.Handle(m, "signed.up", func(ctx context.Context, _ managers.Delivery) (managers.Effects, error) {
		began <- struct{}{}
		select {
		case <-release:
		case <-ctx.Done():
		}
		return managers.Emit(owner.Name+"/mail", "mail.sent", 1), nil
	})
	g.background(func(ctx context.Context) error { return m.Run(ctx, g.admin) })
	// In this subscription, the event is pending after a failed attempt, and no member is left.
	failing := must[*managers.Manager](t)(managers.New("failing", managers.Config{}))
	failingCtx, stop := context.WithCancel(g.ctx)
	defer stop()
	managers.Handle(failing, "signed.up", func(context.Context, managers.Delivery) (managers.Effects, error) {
		stop()
		return managers.Effects{}, context.DeadlineExceeded
	})
	g.background(func(context.Context) error { _ = failing.Run(failingCtx, g.admin); return nil })
	for _, name := range []string{"slow", "failing"} {
		await(g.ctx, t, "a member", func() bool {
			s, err := g.admin.Subscription(g.ctx, name, client.Linearizable)
			return err == nil && s.Members == 1
		})
	}
	g.put(owner.Name, "signed.up", "1")
	<-began
	<-failingCtx.Done()

	events := func() (string, error) {
		report, err := owner.Show(g.ctx)
		return fmt.Sprint(report.Counts.Events), err
	}
	must[client.OwnerErasure](t)(owner.StartErasure(g.ctx, client.RefuseOpenRuns))
	g.shows("0", events)
	// This takes longer than a step of the owner's erasure.
	g.fine(g.admin.WaitErased(g.ctx, must[event.Position](t)(g.admin.Erase(g.ctx)), nil))
	if e := must[client.OwnerErasure](t)(owner.Erasure(g.ctx)); e.Phase != "data" {
		t.Errorf("the phase is %s while the handler works, want data", e.Phase)
	}
	if e := must[client.OwnerErasure](t)(owner.StartErasure(g.ctx, client.TerminateOpenRuns)); e.Phase != "data" {
		t.Errorf("a repeated erasure without runs has the phase %s, want data", e.Phase)
	}
	close(release)
	receipt := must[client.OwnerErasure](t)(owner.WaitErased(g.ctx, nil))
	g.shows("0", events)
	if mail := must[client.Stream](t)(g.admin.Stream(g.ctx, owner.Name+"/mail", client.ReadOptions{})); mail.Position > receipt.Position {
		t.Errorf("the handler has written at %d, after the receipt's position %d", mail.Position, receipt.Position)
	}
}

func TestAnErasureTakesWhatIsWrittenWhileItWaitsForTheDisks(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	owner := g.admin.Owner("customer/c-3")
	for isInTime := false; !isInTime; {
		must[client.OwnerErasure](t)(owner.StartErasure(g.ctx, client.RefuseOpenRuns))
		await(g.ctx, t, "the phase disks", func() bool { return must[client.OwnerErasure](t)(owner.Erasure(g.ctx)).Position != 0 })
		g.put(owner.Name, "signed.up", "1")
		isInTime = len(must[client.OwnerErasure](t)(owner.Erasure(g.ctx)).WaitingFor) > 0
	}
	must[client.OwnerErasure](t)(owner.WaitErased(g.ctx, nil))
	if events := g.read(access.Admin, client.Query{Stream: owner.Name}); len(events) != 0 {
		t.Errorf("the erasure is done, and has left %d events", len(events))
	}
}
