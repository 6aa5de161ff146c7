package server

import (
	"context"
	"crypto/tls"
	"fmt"
	"net/http"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/pki"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

// newSecureGate is newGate for a node with TLS. Only its administrator has a certificate.
func newSecureGate(t *testing.T) *gate {
	certs, cfg := newCertified(t), single(t)
	cfg.TLS = certs.node("n1")
	g := &gate{T: t, running: start(t, cfg), http: certs.caller(false), tokens: map[string]string{}}
	g.awaitReady(t)
	var cancel context.CancelFunc
	g.ctx, cancel = context.WithTimeout(t.Context(), 3*time.Minute)
	t.Cleanup(cancel)
	admin, err := client.TLSFolder(certs.folder(pki.Holder{Kind: pki.Client, Name: "admin"}, time.Now()))
	g.fine(err)
	g.tls = admin
	g.admin = g.as("")
	g.tls = func() (*tls.Config, error) { return g.http.Transport.(*http.Transport).TLSClientConfig.Clone(), nil }
	g.bind(access.Admin, access.Admin)
	return g
}

func signalOp(id string) string { return `{"signalRun":{"id":"` + id + `","signal":{"name":"s"}}}` }

// firstAdvance is the first advance of a run. Each record is "KIND COMMAND".
func firstAdvance(id string, records ...string) string {
	list := make([]string, len(records))
	for i, r := range records {
		kind, command, _ := strings.Cut(r, " ")
		list[i] = fmt.Sprintf(`{"time":1,"kind":%q,"data":"{}",%s}`, kind, command)
	}
	return fmt.Sprintf(`{"advanceRun":{"id":%q,"advance":1,"nonce":1,"records":[%s]}}`, id, strings.Join(list, ","))
}

// unread returns how many entries wait in the inbox of a run.
func (g *gate) unread(id string) uint64 {
	g.Helper()
	r, err := g.admin.Run(g.ctx, client.RunID{ID: id}, client.Linearizable)
	g.fine(err)
	return r.Unread
}

func TestNarrowRolesWithQueuesAndSignals(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newSecureGate(t)
	g.do(access.Admin, `{"defineWorkflow":{"name":"mine","version":1}}`, `{"defineWorkflow":{"name":"payroll","version":1}}`,
		`{"defineWorkflow":{"name":"helper","version":1}}`)
	g.role("narrow", "define,start,signal,work,read workflows mine,helper", "read cluster metrics")
	g.role("user", "define,start,work,read workflows mine", "use,read queues bank", "read cluster metrics")
	g.bind(access.Worker, access.Worker)
	for name, test := range map[string]func(*gate){
		"use and read": testRightsToQueues, "signals of a run": testSignalsOfRuns, "a start and its signal": testStartThenSignal,
	} {
		t.Run(name, func(t *testing.T) {
			within := *g
			within.T = t
			test(&within)
		})
	}
}

func testRightsToQueues(g *gate) {
	const lacksUse = `lacks the right \{may: \[use\], queues`
	g.fine(g.admin.SetQueue(g.ctx, "bank", workflows.Limits{AtOnce: 1}), g.admin.PauseQueue(g.ctx, "bank"))
	g.do(access.Admin, startOp("mine", "asks", ""))
	asks := firstAdvance("asks", workflows.KindPermitAsked+` "askPermit":{"seq":1,"queue":{"name":"bank"}}`)
	g.wantAnswer("a definition", g.do("narrow", `{"defineWorkflow":{"name":"mine","version":1,"queue":{"name":"bank"}}}`), lacksUse)
	g.wantAnswer("a step", g.do("narrow", asks), lacksUse)
	g.wantAnswer("a step with the right", g.do("user", asks), succeeds)
	for as, reads := range map[string]bool{"narrow": false, "user": true} {
		r, err := g.as(as).Run(g.ctx, client.RunID{ID: "asks"}, client.Linearizable)
		if err != nil || len(r.Permits) != 1 || (r.Permits[0].Why != "") != reads {
			g.Errorf("%s sees the permits %+v, %v", as, r.Permits, err)
		}
		if list, err := g.as(as).Queues(g.ctx); err != nil || (len(list) > 0) != reads {
			g.Errorf("%s sees the queues %+v, %v", as, list, err)
		}
		status, metrics := g.send(g.ctx, as, http.MethodGet, "/metrics", "", nil)
		if named := strings.Contains(metrics, `queue="bank"`); status != http.StatusOK || named != reads {
			g.Errorf("the metrics for %s have status %d, and name the queue: %v", as, status, named)
		}
	}
}

func testSignalsOfRuns(g *gate) {
	g.do(access.Admin, startOp("mine", "sender", ""), startOp("payroll", "forbidden", ""))
	sends := func(kind string, seq int, op string) string {
		return fmt.Sprintf(`%s "send":{"seq":%d,%s`, kind, seq, op[1:])
	}
	g.wantAnswer("the advance", g.do("narrow", firstAdvance("sender",
		workflows.KindChildStarted+` "startChild":{"seq":1,"start":{"id":"child","type":"helper","version":1}}`,
		sends(workflows.KindRunStarted, 2, startOp("mine", "spawned", "")),
		sends(workflows.KindSignalSent, 3, signalOp("child")),
		sends(workflows.KindSignalSent, 4, signalOp("spawned")),
		sends(workflows.KindSignalSent, 5, signalOp("forbidden")),
	)), succeeds)
	for id, want := range map[string]uint64{"child": 1, "spawned": 1, "forbidden": 0, "sender": 4} {
		if got := g.unread(id); got != want {
			g.Errorf("run %s has %d entries, want %d", id, got, want)
		}
	}
}

func testStartThenSignal(g *gate) {
	for _, as := range []string{access.Worker, "narrow"} {
		update := `{"updateRun":{"id":"` + as + `","updateId":"u","name":"n"}}`
		g.wantAnswer(as, g.do(as, startOp("mine", as, ""), signalOp(as), update), succeeds)
		if got := g.unread(as); got != 2 {
			g.Errorf("the run of %s has %d entries, want 2", as, got)
		}
	}
	g.wantAnswer("without the right", g.do("user", startOp("mine", "u", ""), signalOp("u")), `lacks the right \{may: \[signal\]`)
	g.wantAnswer("another id", g.do("narrow", startOp("mine", "u", ""), signalOp("v")), "there is no run v")
	g.wantAnswer("the signal first", g.do("narrow", signalOp("u"), startOp("mine", "u", "")), "there is no run u")

	// The signal's right is looked up for the last start, but the run is the first one's.
	g.role("mixed", "start workflows mine,payroll", "signal workflows mine")
	g.wantAnswer("a run of another workflow", g.do("mixed", startOp("payroll", "u", ""), startOp("mine", "u", uses), signalOp("u")), "another workflow")
}

// talksToRuns is a worker in sh with all effects on runs.
const talksToRuns = `
echo '{"hello":{"protocol":1}}'
while read -r line; do
  id=$(echo "$line" | sed -n 's/^{"deliver":{"id":\([0-9]*\),.*/\1/p')
  [ -n "$id" ] && echo '{"ack":{"id":'$id',"signal":[{"id":"process","name":"word","input":"hello"}],'\
'"start":[{"workflow":"listens","id":"process","input":"process","priority":2,"attributes":{"customer":"c-17"}}],'\
'"append":[{"stream":"process","at":"2199-01-01T00:00:00Z","event":{"type":"late"}},{"stream":"process","at":"2001-01-01T00:00:00Z","event":{"type":"due"}}]}}'
done
`

func TestHandlersStartAndSignalRunsAndDelayEvents(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	if runtime.GOOS == "windows" {
		t.Skip("needs sh")
	}
	g := newGate(t)
	g.bind(access.Worker, access.Worker)
	worker := g.as(access.Worker)
	g.fine(g.admin.SetQueue(g.ctx, "imports", workflows.Limits{AtOnce: 1}), g.admin.PauseQueue(g.ctx, "imports"), worker.Define(g.ctx, workflows.Definition{
		Name: "listens", Version: 1, Attributes: map[string]workflows.AttributeType{"customer": workflows.TypeString},
		Queue: workflows.NewQueue("imports", workflows.Limits{}), KeyAttribute: "customer",
	}))
	m, err := managers.New("go", managers.Config{Start: managers.Start{First: true}})
	g.fine(err)
	managers.Handle(m, "placed", func(context.Context, struct{}) (e managers.Effects, _ error) {
		e.Start("listens", "go", "go")
		e.Runs[0].Priority, e.Runs[0].Attributes = 2, map[string]any{"customer": "c-17"}
		e.Signal("go", "word", "hello")
		e.EmitAt(time.Date(2199, 1, 1, 0, 0, 0, 0, time.UTC), "go", "late", nil)
		e.EmitAt(time.Now(), "go", "due", nil)
		return e, nil
	})
	g.background(func(ctx context.Context) error { return m.Run(ctx, worker) })
	process, err := managers.New("process", managers.Config{Start: managers.Start{First: true}})
	g.fine(err)
	process.HandleProcess(managers.Process{Command: []string{"sh", "-c", talksToRuns}}, "placed")
	g.background(func(ctx context.Context) error { return process.Run(ctx, worker) })
	_, err = g.admin.Append(g.ctx, "orders", event.ExpectAny, event.Event{Source: "/shop", Type: "placed"})
	g.fine(err)

	for _, id := range []string{"go", "process"} {
		g.shows(`[due] 1 c-17 2`, func() (string, error) {
			var types []string
			for e, err := range g.admin.Read(g.ctx, client.Query{Stream: id}) {
				g.fine(err)
				types = append(types, e.Type)
			}
			r, err := g.admin.Run(g.ctx, client.RunID{ID: id}, client.Linearizable)
			if err != nil || len(r.Permits) != 1 {
				return fmt.Sprint(r), err
			}
			return fmt.Sprintf("%v %d %s %d", types, r.Unread, r.Permits[0].Key, r.Permits[0].Priority), nil
		})
	}
}
