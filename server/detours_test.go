package server

import (
	"context"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/managers"
)

// secret is in everything that the callers of these tests may not see.
const secret = "secret"

// newVault returns a node with secrets of bob, who may do everything that writers and workers may;
// ann may use what is hers, and eve may read all streams.
func newVault(t *testing.T) *gate {
	t.Helper()
	g := newGate(t)
	g.bind("bob", access.Worker)
	for name, grants := range map[string][]client.Grant{
		"ann": {
			{May: []string{"append", "read"}, Names: map[string][]string{"streams": {"ann/*"}}},
			{May: []string{"read", "write"}, Names: map[string][]string{"keys": {"ann/*"}}},
			{May: []string{"read", "define", "consume"}, Names: map[string][]string{"subscriptions": {"*"}}},
			{May: []string{"read", "start"}, Names: map[string][]string{"workflows": {"ann"}}},
		},
		"eve": {{May: []string{"read"}, Names: map[string][]string{"streams": {"*"}}}},
	} {
		if err := g.admin.SetRole(g.ctx, client.Role{Name: name, Grants: grants}); err != nil {
			t.Fatal(err)
		}
		g.bind(name, name)
	}
	for _, op := range []string{
		`{"createBucket":{"name":"ann"}}`, `{"createBucket":{"name":"b"}}`,
		`{"putKey":{"bucket":"b","key":"secret","value":"c2VjcmV0"}}`,
		`{"defineWorkflow":{"name":"w","version":1,"attributes":[{"name":"colour","type":"STRING"}]}}`,
		`{"startRun":{"id":"secret-1","type":"w","version":1,"attributes":"{\"colour\":\"red\"}"}}`,
		`{"startRun":{"id":"secret-2","type":"w","version":1,"attributes":"{\"colour\":\"red\"}"}}`,
	} {
		g.must("bob", "Events/Commit", `{"ops":[`+op+`]}`)
	}
	return g
}

func TestNoWayLeadsRoundTheRights(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newVault(t)
	for _, detour := range []struct {
		name string
		test func(*testing.T, *gate)
	}{
		{"another's session", testSessions},
		{"a guessed request", testRequests},
		{"reserved streams", testReservedStreams},
		{"a forged principal", testHeader},
		{"answers about hidden events", testHidden},
		{"dead letters", testDeadLetters},
		{"the reads of a transaction", testTransactions},
		{"workflows in a worker's header", testWorkerHeader},
		{"a guessed run", testRuns},
	} {
		t.Run(detour.name, func(t *testing.T) {
			within := *g
			within.T = t
			detour.test(t, &within)
		})
	}
}

// must is ask where an error ends the test.
func (g *gate) must(as, procedure, message string) (answer string) {
	g.Helper()
	code, answer := g.ask(as, procedure, message)
	for code == "unavailable" && g.ctx.Err() == nil { // the leader's loops may lag behind a change
		code, answer = g.ask(as, procedure, message)
	}
	if code != "" {
		g.Fatalf("%s as %s: %s", procedure, as, answer)
	}
	return answer
}

// A stranger's commit would use up a sequence, and the owner's would count as done.
func testSessions(t *testing.T, g *gate) {
	session := regexp.MustCompile(`"session":\s*"(\d+)"`).FindStringSubmatch(g.must("bob", "Events/Commit", `{"ops":[{"openSession":{}}]}`))
	commit := func(stream string) string {
		return `{"session":` + session[1] + `,"sequence":1,"ops":[{"append":{"stream":"` + stream + `","event":{"id":"` + stream + `","source":"/s","specVersion":"1.0","type":"t"}}}]}`
	}
	if code, answer := g.ask("ann", "Events/Commit", commit("ann/1")); !strings.Contains(answer, "session_expired") {
		t.Errorf("a stranger's commit: %s %s", code, answer)
	}
	// Its sequence is still the owner's.
	if answer := g.must("bob", "Events/Commit", commit("bob/1")); !strings.Contains(answer, "position") {
		t.Errorf("the owner's commit: %s", answer)
	}
	if n := len(g.read("bob", client.Query{Stream: "bob/1"})); n != 1 {
		t.Errorf("the owner's commit has %d events", n)
	}
}

// read returns the events that a caller reads.
func (g *gate) read(as string, q client.Query) (events []event.Recorded) {
	g.Helper()
	for e, err := range g.as(as).Read(g.ctx, q) {
		if err != nil {
			g.Fatalf("%s reads %+v: %v", as, q, err)
		}
		events = append(events, e)
	}
	return events
}

func testRequests(t *testing.T, g *gate) {
	bob := g.as("bob")
	send := func(stream string) event.Position {
		position, err := bob.Send(g.ctx, stream, event.Event{Type: "ask", Source: "/bob"}, client.CallOptions{})
		if err != nil {
			t.Fatal(err)
		}
		return position
	}
	hidden, shown := send("bob/secret"), send("ann/asked")
	for _, p := range []event.Position{hidden, shown} {
		g.must("bob", "Events/Commit", `{"ops":[{"respond":{"request":`+p.String()+`,"stream":"bob/secret",
			"event":{"id":"`+p.String()+`","source":"/s","specVersion":"1.0","type":"secret","attributes":{"edrikind":{"ceString":"response"}}}}}]}`)
	}
	open := send("bob/secret")
	// Neither the error nor a wait tells a request from another event.
	message := func(p event.Position) string {
		code, answer := g.ask("ann", "Requests/Attach", `{"position":`+p.String()+`}`)
		if code != "not_found" {
			t.Errorf("attach to %d: %s %s", p, code, answer)
		}
		return regexp.MustCompile(`"message":"([^"]*)"`).FindStringSubmatch(answer)[1]
	}
	want := strings.Replace(message(1), "position 1,", "", 1)
	for _, p := range []event.Position{hidden, open} {
		if got := strings.Replace(message(p), "position "+p.String()+",", "", 1); got != want {
			t.Errorf("attach to %d: %s, want %s", p, got, want)
		}
	}
	// Who may read the request, but not the response, learns that there was one.
	if answer := g.must("ann", "Requests/Attach", `{"position":`+shown.String()+`}`); strings.Contains(answer, secret) || !strings.Contains(answer, "ANSWERED") {
		t.Errorf("attach to a request that others sent: %s", answer)
	}
	if answer := g.must("bob", "Requests/Attach", `{"position":`+shown.String()+`}`); !strings.Contains(answer, secret) {
		t.Errorf("attach to an own request: %s", answer)
	}
}

// No call tells a hidden run from none.
func testRuns(t *testing.T, g *gate) {
	for _, call := range []struct{ procedure, more string }{
		{"Get", ""}, {"Wait", ""}, {"Query", `,"name":"q"`}, {"Signal", `,"signal":{"name":"s"}`}, {"Update", `,"updateId":"1","name":"u"`},
		{"Cancel", ""}, {"Terminate", ""}, {"Pause", ""}, {"Retry", ""}, {"Delete", ""}, {"Complete", `,"step":"s"`},
	} {
		answers := map[string]string{}
		for _, id := range []string{"secret-1", "nothing-1"} {
			code, answer := g.ask("ann", "Workflows/"+call.procedure, `{"id":"`+id+`"`+call.more+`}`)
			if code != "not_found" {
				t.Errorf("%s of %s: %s %s", call.procedure, id, code, answer)
			}
			answers[id] = strings.ReplaceAll(regexp.MustCompile(`"value":"[^"]*"`).ReplaceAllString(answer, ""), id, "")
		}
		if hidden, none := answers["secret-1"], answers["nothing-1"]; hidden != none {
			t.Errorf("%s of a hidden run: %s, of none: %s", call.procedure, hidden, none)
		}
	}
}

func testReservedStreams(t *testing.T, g *gate) {
	g.must("bob", "Events/Commit", `{"ops":[{"append":{"stream":"open","event":{"id":"open","source":"/s","specVersion":"1.0","type":"t"}}}]}`)
	isReserved := regexp.MustCompile(`^(kv|run|edri)/`).MatchString
	reserved := 0
	eve := g.as("eve")
	for _, e := range g.read(access.Admin, client.Query{}) {
		_, err := eve.Get(g.ctx, e.Position, client.ReadOptions{})
		if isReserved(e.Stream) {
			reserved++
		}
		if hidden := event.CodeOf(err) == event.CodeNotFound; hidden != isReserved(e.Stream) {
			t.Errorf("an event of stream %s: %v", e.Stream, err)
		}
	}
	if reserved < 5 {
		t.Errorf("only %d events are in reserved streams", reserved)
	}
	for _, q := range []client.Query{{}, {Reverse: true}, {Actor: "token/bob"}} {
		events := g.read("eve", q)
		for _, e := range events {
			if isReserved(e.Stream) {
				t.Errorf("%+v: got an event of stream %s", q, e.Stream)
			}
		}
		if len(events) == 0 {
			t.Errorf("%+v: got no events", q)
		}
	}
	for _, read := range []string{
		`{"stream":"kv/b"}`, `{"stream":"run/secret-1"}`, `{"stream":"run/absent"}`, `{"stream":"edri/audit"}`, `{"streamPrefix":"kv/"}`, `{"streamPrefix":"run/"}`,
	} {
		if code, answer := g.ask("eve", "Events/Read", read); code != "permission_denied" {
			t.Errorf("%s: %s %s", read, code, answer)
		}
	}
	if answer := g.must("eve", "Events/ListStreams", `{}`); regexp.MustCompile(`"(kv|run|edri)/`).MatchString(answer) || !strings.Contains(answer, "open") {
		t.Errorf("streams: %s", answer)
	}
}

func testHeader(t *testing.T, g *gate) {
	for _, token := range []string{"", g.tokens["ann"]} {
		for _, name := range []string{"local", "token/admin", "node/n1"} {
			request, err := http.NewRequestWithContext(g.ctx, http.MethodPost, g.URL()+"/edri.v1.Access/List", strings.NewReader(`{}`))
			if err != nil {
				t.Fatal(err)
			}
			request.Header = http.Header{"Content-Type": {"application/json"}, "Edri-Principal": {name}, "Edri-Proxied": {"n1"}}
			want := http.StatusUnauthorized
			if token != "" {
				request.Header.Set("Authorization", "Bearer "+token)
				want = http.StatusForbidden
			}
			response, err := g.http.Do(request)
			if err != nil {
				t.Fatal(err)
			}
			_ = response.Body.Close()
			if response.StatusCode != want {
				t.Errorf("as %s: status %d, want %d", name, response.StatusCode, want)
			}
		}
	}
}

// A question about something hidden has the answer of one about nothing.
func testHidden(t *testing.T, g *gate) {
	for i := range 3 {
		g.must("bob", "Events/Commit", `{"ops":[{"append":{"stream":"bob/secret","event":{"id":"`+string(rune('a'+i))+`","source":"/secret","specVersion":"1.0","type":"secret"}}}]}`)
	}
	if err := g.admin.PurgeStream(g.ctx, "bob/secret", 2); err != nil {
		t.Fatal(err)
	}
	numbers := regexp.MustCompile(`\s|"(cursor|value)":\s*"[^"]*"|\d+`)
	for procedure, questions := range map[string][]string{
		"Events/Read": {
			`{"stream":"bob/HERE"}`, `{"stream":"bob/HERE","from":1}`, `{"stream":"bob/HERE","from":1,"reverse":true}`, `{"type":"HERE"}`,
			`{"type":"HERE","limit":1}`, `{"source":"/HERE","limit":1}`, `{"streamPrefix":"bob/HERE"}`,
		},
		"Events/ListStreams": {`{"prefix":"bob/HERE"}`, `{"prefix":"bob/HERE","limit":1}`},
		"Keys/ListBuckets":   {`{"limit":1}`},
		"Workflows/List": {
			`{"filter":"colour = \"HERE\"","limit":1}`, `{"filter":"id = \"HERE-1\""}`,
		},
	} {
		for _, question := range questions {
			fill := func(with string) string {
				code, answer := g.ask("ann", procedure, strings.ReplaceAll(question, "HERE", with))
				answer = strings.ReplaceAll(answer, "bob/"+with, "bob/HERE") // a denial repeats the question
				return numbers.ReplaceAllString(code+answer, "N")
			}
			there := secret
			if strings.Contains(question, "colour") {
				there = "red"
			}
			if got, want := fill(there), fill("nothing"); got != want {
				t.Errorf("%s %s: the answer is %s, that about nothing %s", procedure, question, got, want)
			}
		}
	}
}

func testDeadLetters(t *testing.T, g *gate) {
	bob := g.as("bob")
	if err := bob.Subscribe(g.ctx, event.Subscription{Name: "s", Stream: "bob/secret"}, managers.Start{First: true}); err != nil {
		t.Fatal(err)
	}
	g.must("bob", "Events/Commit", `{"ops":[{"append":{"stream":"bob/secret","event":{"id":"1","source":"/secret","specVersion":"1.0","type":"secret"}}}]}`)
	ctx, end := context.WithCancel(g.ctx)
	defer end()
	if err := bob.Consume(ctx, "s", managers.Consumer{Handle: func(context.Context, managers.Delivery) managers.Settlement {
		end()
		return managers.Settlement{Verb: managers.Park, Reason: "broken"}
	}}); err != nil {
		t.Fatal(err)
	}
	if answer := g.must("ann", "Subscriptions/ListDead", `{"subscription":"s"}`); strings.Contains(answer, secret) || !strings.Contains(answer, "broken") {
		t.Errorf("dead letters: %s", answer)
	}
	if answer := g.must("bob", "Subscriptions/ListDead", `{"subscription":"s"}`); !strings.Contains(answer, secret) {
		t.Errorf("dead letters of somebody who may read them: %s", answer)
	}
	if code, answer := g.ask("ann", "Events/Read", `{"stream":"dead/s"}`); code != "permission_denied" {
		t.Errorf("the stream of dead letters: %s %s", code, answer)
	}
	// Neither a subscription nor its stream of dead letters leads there.
	for _, config := range []string{`{"stream":"bob/secret"}`, `{}`, `{"stream":"ann/1","deadLetterStream":"bob/secret"}`} {
		if code, answer := g.ask("ann", "Subscriptions/Create", `{"name":"mine","start":{"first":true},"config":`+config+`}`); code != "permission_denied" {
			t.Errorf("a subscription with %s: %s %s", config, code, answer)
		}
	}
}

func testTransactions(t *testing.T, g *gate) {
	put := `{"put":{"bucket":"ann","key":"k"}}`
	for _, transaction := range []string{
		`{"then":[` + put + `,{"get":{"bucket":"b","key":"secret"}}]}`,
		`{"otherwise":[{"get":{"bucket":"b","key":"secret"}}],"then":[` + put + `]}`,
		`{"compare":[{"bucket":"b","key":"secret","value":"c2VjcmV0"}],"then":[` + put + `]}`,
	} {
		if code, answer := g.ask("ann", "Keys/Transact", transaction); code != "permission_denied" {
			t.Errorf("%s: %s %s", transaction, code, answer)
		}
	}
	if code, answer := g.ask("ann", "Keys/Get", `{"bucket":"ann","key":"k"}`); code != "not_found" {
		t.Errorf("a refused transaction has an effect: %s", answer)
	}
	g.must("ann", "Keys/Transact", `{"then":[`+put+`,{"get":{"bucket":"ann","key":"k"}}]}`)
}

// The workers of 0.7.0 send some fields of their first frame in a header.
func testWorkerHeader(t *testing.T, g *gate) {
	header, err := proto.Marshal(&edriv1.WorkRequest{Workflows: []*edriv1.WorkflowVersion{{Type: "w", Version: 1}}})
	if err != nil {
		t.Fatal(err)
	}
	work := connect.NewClient[edriv1.WorkRequest, edriv1.WorkResponse](g.http, g.URL()+rpcnames.WorkflowsWorkProcedure).CallBidiStream(g.ctx)
	work.RequestHeader().Set("Authorization", "Bearer "+g.tokens["ann"])
	work.RequestHeader().Set(wire.WorkerHeader, connect.EncodeBinaryHeader(header))
	if err := work.Send(&edriv1.WorkRequest{Worker: "ann", Credits: 1}); err != nil {
		t.Fatal(err)
	}
	if runs, err := work.Receive(); connect.CodeOf(err) != connect.CodeInvalidArgument {
		t.Errorf("got %v, %v", runs, err)
	}
}
