package server

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

// wantAudit compares the types and the whole data of a principal's audit events.
func (g *gate) wantAudit(principal string, want ...string) {
	g.Helper()
	var got []string
	for _, e := range g.read(access.Admin, client.Query{Stream: event.AuditStream, Actor: principal}) {
		got = append(got, e.Type+" "+string(e.Data))
	}
	if !slices.Equal(got, want) {
		g.Errorf("the audit of %s has\n%s\nwant\n%s", principal, strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestDefinitionsBackupsAndLoginsAreAuditedWithoutSecrets(t *testing.T) {
	t.Parallel()
	receiver := httptest.NewServer(http.NotFoundHandler())
	defer receiver.Close()
	g := newGate(t)
	g.bind("ann", access.Admin)
	ann := g.as("ann")
	s := event.Subscription{Name: "out", Stream: "orders"}
	g.fine(ann.Subscribe(g.ctx, s, managers.Start{}), ann.Subscribe(g.ctx, s, managers.Start{Now: true})) // the second changes nothing
	s.Target = &event.Target{Push: receiver.URL + "/secret?key=secret"}
	_, err := ann.UpdateSubscription(g.ctx, s, false)
	g.fine(err)
	s.Name = "push"
	g.fine(ann.Subscribe(g.ctx, s, managers.Start{Now: true}))
	spec := client.ScheduleSpec{Cron: "0 0 * * *", Action: client.ScheduleAction{Event: event.Event{Type: "secret", Source: "/s"}}}
	must[client.Schedule](t)(ann.CreateSchedule(g.ctx, "daily", spec))
	spec.Cron = "0 1 * * *"
	must[client.Schedule](t)(ann.UpdateSchedule(g.ctx, "daily", 0, spec))
	must[*client.Producer](t)(ann.Producer(g.ctx, "import"))
	g.fine(ann.DeleteProducer(g.ctx, "import"))
	g.fine(ann.Backup(g.ctx, client.BackupOptions{}, func() (io.Writer, error) { return io.Discard, nil }))
	g.send(g.ctx, "", http.MethodPost, "/console/login", "application/x-www-form-urlencoded", []byte("token="+g.tokens["ann"]))
	hosts := `"hosts":["` + receiver.Listener.Addr().String() + `"]}`
	g.wantAudit("token/ann",
		`edri.control.created {"subscription":"out"}`,
		`edri.control.changed {"subscription":"out",`+hosts,
		`edri.control.created {"subscription":"push",`+hosts,
		`edri.control.created {"schedule":"daily"}`,
		`edri.control.changed {"schedule":"daily"}`,
		`edri.control.deleted {"producer":"import"}`,
		`edri.cluster.backup.started {"server":"`+g.node.ServerID()+`"}`,
		`edri.token.login {"via":"console"}`)
}

func TestBothSidesAuditALink(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	hub := newGate(t)
	hub.bind("site", access.Link)
	cfg := single(t)
	cfg.Secrets = t.TempDir()
	hub.fine(os.WriteFile(filepath.Join(cfg.Secrets, "hub.token"), []byte(hub.tokens["site"]), 0o600))
	site := newGateOf(t, cfg)
	site.bind("ann", access.Admin)
	config := client.LinkConfig{To: []string{hub.URL()}, As: "site", Token: "hub.token", Send: anyType}
	must[client.Link](t)(site.as("ann").CreateLink(site.ctx, "hub", config, managers.Start{}))
	hub.awaitAudit("token/site")
	hub.wantAudit("token/site", `edri.control.accepted {"link":"site"}`)
	config.Send = []string{"order.*"}
	must[client.Link](t)(site.as("ann").UpdateLink(site.ctx, "hub", config))
	data := `{"link":"hub","hosts":["` + strings.TrimPrefix(hub.URL(), "http://") + `"]}`
	site.wantAudit("token/ann", "edri.control.created "+data, "edri.control.changed "+data)
}

func (g *gate) awaitAudit(principal string) {
	g.Helper()
	for _, err := range g.admin.Tail(g.ctx, client.Query{Stream: event.AuditStream, Actor: principal}) {
		g.fine(err)
		break
	}
}

func TestDismissedRunsAreAuditedWithoutTheirNotes(t *testing.T) {
	t.Parallel()
	g := newGate(t)
	g.bind("ann", access.OnCall)
	ann := g.as("ann")
	g.fine(g.admin.Define(g.ctx, workflows.Definition{Name: "fulfil", Version: 1}))
	run, _, err := g.admin.StartRun(g.ctx, workflows.Start{ID: "o-1", Type: "fulfil", Timeout: time.Millisecond})
	g.fine(err)
	g.ask(access.Admin, "Workflows/Wait", `{"id":"o-1"}`)
	g.fine(ann.DismissRun(g.ctx, run, "secret"), ann.DismissRun(g.ctx, run, "again"))
	must[uint64](t)(ann.StartBulkRepair(g.ctx, workflows.BulkRepair{Workflow: "fulfil", Dismiss: true}, "secret"))
	g.wantAudit("token/ann", fmt.Sprintf(`edri.control.dismissed {"run":"o-1/%d"}`, run.Number), `edri.control.dismissed {"workflow":"fulfil"}`)
}

// withoutMajority is a node that commits nothing.
type withoutMajority struct{ *consensus.Node }

func (withoutMajority) Propose(context.Context, uint32, []byte) error {
	return event.Errorf(event.CodeUnavailable, "no leader")
}

func TestAnAuditEventThatCannotBeCommittedIsLogged(t *testing.T) {
	t.Parallel()
	g := newGate(t)
	var logged strings.Builder
	auditor := access.Auditor{Node: withoutMajority{g.node}, Logger: slog.New(slog.NewTextHandler(&logged, nil))}
	auditor.Record(g.ctx, "token/ann", access.TypeLogin, []byte("{}"))
	if !strings.Contains(logged.String(), "principal=token/ann type=edri.token.login") {
		t.Errorf("the log has %q", logged.String())
	}
}

// A caller who hangs up during a move of runs has still moved some of them.
func TestAnActionIsAuditedAfterItsCallerHasHungUp(t *testing.T) {
	t.Parallel()
	g := newGate(t)
	ctx, cancel := context.WithCancel(consensus.AskedBy(g.ctx, "token/ann"))
	cancel()
	var logged strings.Builder
	auditor := access.Auditor{Node: g.node, Logger: slog.New(slog.NewTextHandler(&logged, nil))}
	auditor.Record(ctx, "token/ann", "edri.control.moved", []byte("{}"))
	g.wantAudit("token/ann", "edri.control.moved {}")
	if logged.Len() > 0 {
		t.Errorf("the log has %q", logged.String())
	}
}

func TestOnlyNewAndChangedWorkflowDefinitionsAreAudited(t *testing.T) {
	t.Parallel()
	g := newGate(t)
	g.bind("ann", access.Worker)
	for _, version := range []uint32{1, 1, 2, 2} {
		g.fine(g.as("ann").Define(g.ctx, workflows.Definition{Name: "fulfil", Version: version}))
	}
	g.wantAudit("token/ann", `edri.control.created {"workflow":"fulfil"}`, `edri.control.changed {"workflow":"fulfil"}`)
}
