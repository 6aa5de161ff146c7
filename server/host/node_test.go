package host_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/guide"
	"github.com/edri-io/edri/integration/nginx"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
	"github.com/edri-io/edri/server/host"
	"github.com/edri-io/edri/server/servertest"
	"github.com/edri-io/edri/workflows"
)

// node is a real node, and a client with all rights.
type node struct {
	*client.Client
	t   *testing.T
	ctx context.Context
	url string
}

func newNode(t *testing.T) *node {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	t.Cleanup(cancel)
	n := &node{t: t, ctx: ctx, url: servertest.Node(t, nil)}
	n.Client = n.as("")
	return n
}

func (n *node) must(results ...any) {
	n.t.Helper()
	if err, failed := results[len(results)-1].(error); failed {
		n.t.Fatal(err)
	}
}

func (n *node) as(token string) *client.Client {
	cfg := client.Config{Servers: []string{n.url}}
	if token != "" {
		cfg.Token = func(context.Context) (string, error) { return token, nil }
	}
	c, err := client.New(cfg)
	n.must(err)
	n.t.Cleanup(func() { _ = c.Close() })
	return c
}

// upgrade returns a socket, or the status of the refusal.
func (n *node) upgrade(header ...string) (io.ReadWriteCloser, int) {
	n.t.Helper()
	options := &websocket.DialOptions{HTTPHeader: http.Header{}}
	for i := 0; i < len(header); i += 2 {
		options.HTTPHeader.Set(header[i], header[i+1])
	}
	ws, response, err := websocket.Dial(n.ctx, n.url+host.Path, options)
	if response == nil {
		n.t.Fatal(err)
	}
	if err != nil {
		return nil, response.StatusCode
	}
	equal(n.t, response.Header.Get("Edri-Leads"), "") // it has no followers
	return websocket.NetConn(n.ctx, ws, websocket.MessageText), response.StatusCode
}

func (n *node) connect(sc script, header ...string) *sdk {
	n.t.Helper()
	socket, status := n.upgrade(header...)
	if socket == nil {
		n.t.Fatalf("the upgrade has status %d", status)
	}
	return newSDK(n.t, socket, sc).greet()
}

func (n *node) await(what string, cond func() bool) {
	n.t.Helper()
	for !cond() {
		select {
		case <-n.ctx.Done():
			n.t.Fatalf("waited in vain for %s", what)
		case <-time.After(5 * time.Millisecond):
		}
	}
}

// result runs the workflow w.
func (n *node) result(input string) string {
	n.t.Helper()
	n.must(n.Define(n.ctx, workflows.Definition{Name: "w", Version: 1, Attributes: map[string]workflows.AttributeType{"shop": "string"}}))
	run, _, err := n.StartRun(n.ctx, workflows.Start{Type: "w", Input: []byte(input)})
	n.must(err)
	outcome, err := n.WaitRun(n.ctx, run)
	n.must(err)
	return string(outcome.Result)
}

// subscribe creates subscriptions, each of the type with its name.
func (n *node) subscribe(names ...string) {
	for _, name := range names {
		s := event.Subscription{Name: name, Filter: event.Filter{Exact: map[string]string{"type": name}}, Backoff: []time.Duration{time.Millisecond}}
		n.must(n.Subscribe(n.ctx, s, managers.Start{}))
	}
}

func (n *node) awaitMembers(name string, members int) {
	n.t.Helper()
	n.await("the members of "+name, func() bool {
		s, err := n.Subscription(n.ctx, name, client.Linearizable)
		return err == nil && s.Members == members
	})
}

func (n *node) first(stream string) event.Recorded {
	n.t.Helper()
	for e, err := range n.Tail(n.ctx, client.Query{Stream: stream, From: 1}) {
		n.must(err)
		return e
	}
	return event.Recorded{}
}

func TestAWebPageCannotBecomeAWorker(t *testing.T) {
	slow.Test(t)
	n := newNode(t)
	for _, origin := range []string{"https://evil.example", n.url, "null"} {
		_, status := n.upgrade("Origin", origin)
		equal(t, status, http.StatusForbidden)
	}
	response, err := http.Get(n.url + host.Path)
	n.must(err)
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	contains(t, fmt.Sprint(response.StatusCode, string(text)), "400", "a proxy must pass the headers")
}

func TestTheHostHasOnlyTheRightsOfItsWorker(t *testing.T) {
	slow.Test(t)
	n := newNode(t)
	n.subscribe("secret")
	admin, err := n.CreateToken(n.ctx, "admin", time.Time{})
	n.must(err)
	token, err := n.CreateToken(n.ctx, "narrow", time.Time{})
	n.must(err)
	n.must(n.SetRole(n.ctx, client.Role{Name: "narrow", Grants: []client.Grant{
		{May: []string{"define", "work"}, Names: map[string][]string{"workflows": {"w"}}},
		{May: []string{"append"}, Names: map[string][]string{"streams": {"mine"}}},
		{May: []string{"read"}, Names: map[string][]string{"workflows": {"*"}}},
	}}))
	n.must(n.BindRole(n.ctx, "token/admin", "admin"))
	n.must(n.BindRole(n.ctx, "token/narrow", "narrow"))
	n.must(n.UnbindRole(n.ctx, "anonymous", "admin"))
	n.Client = n.as(admin)

	for _, header := range [][]string{nil, {"Authorization", "Bearer wrong"}, {"Edri-Principal", "token/admin"}} {
		_, status := n.upgrade(header...)
		equal(t, status, http.StatusUnauthorized)
	}
	bearer := []string{"Authorization", "Bearer " + token}
	for _, hello := range []string{`"defaults":"0.7","workflows":[{"name":"other","version":1}]`, `"subscriptions":[{"name":"secret"}]`} {
		bye := n.connect(script{hello: hello}, bearer...).next("bye")
		equal(t, fmt.Sprint(bye.Code, bye.Retry), "deniedfalse")
	}
	s := n.connect(script{
		code: func(f *flow) {
			f.returns("%s", f.get(f.begin(`"op":"step","name":"s","value":%s,"retry":{"attempts":1}`, f.input)))
		},
		step: func(b body) string {
			return fmt.Sprintf(`"value":1,"append":[{"stream":%s,"event":{"type":"t"}}]`, b.Input)
		},
	}, bearer...)
	equal(t, n.result(`"mine"`), "1")
	equal(t, n.first("mine").Actor, "token/narrow")
	equal(t, n.result(`"theirs"`), `"edri.refused"`) // it takes a replay too

	list, err := n.Access(n.ctx)
	n.must(err)
	for _, info := range list.Tokens {
		if info.Name == "narrow" {
			n.must(n.DeleteToken(n.ctx, info))
		}
	}
	equal(t, s.next("bye").Code, "unauthenticated")
}

// The end of a request once overtook the abort of its stream. The leader took it for a graceful stop, and
// gave the run to another worker without counting the attempt.
func TestANodeNeverTakesALostWorkerForOneThatHasStopped(t *testing.T) {
	slow.Test(t)
	n := newNode(t)
	const workers = 20
	hello := func(i int) string { return fmt.Sprintf(`"defaults":"0.7","workflows":[{"name":"w%d","version":1}]`, i) }
	code := func(f *flow) { f.returns("%s", f.get(f.begin(`"op":"step","name":"s"`))) }
	var runs []workflows.RunID
	for i := range workers {
		n.must(n.Define(n.ctx, workflows.Definition{Name: fmt.Sprint("w", i), Version: 1}))
		run, _, err := n.StartRun(n.ctx, workflows.Start{Type: fmt.Sprint("w", i)})
		n.must(err)
		s := n.connect(script{hello: hello(i), code: code})
		s.next("step")
		s.cut()
		runs = append(runs, run)
		n.connect(script{hello: hello(i), code: code, step: func(b body) string { return fmt.Sprintf(`"value":%d`, b.Attempt) }})
	}
	for _, run := range runs {
		outcome, err := n.WaitRun(n.ctx, run)
		n.must(err)
		equal(t, string(outcome.Result), "2")
	}
}

func TestHandlersShareTheSocketWithWorkflows(t *testing.T) {
	slow.Test(t)
	n := newNode(t)
	n.subscribe("order", "slow")
	s := n.connect(script{
		hello: workflowW + `,"graceMs":600000,"subscriptions":[{"name":"order","concurrency":2},{"name":"slow","timeoutMs":50}]`,
		code:  func(f *flow) { f.returns("%s", f.input) },
	})
	equal(t, n.result("5"), "5")
	appendOne := func(typ string) {
		n.must(n.Append(n.ctx, "in", event.ExpectAny, event.Event{Type: typ, Source: "/test"}))
	}

	appendOne("order")
	d := s.next("deliver")
	equal(t, d.Subscription, "order")
	s.say(`{"nak":{"id":%d,"reason":"not now"}}`, d.ID)
	d = s.next("deliver")
	equal(t, d.Attempt, 2)
	s.say(`{"ack":{"id":%d,"append":[{"stream":"bills","event":{"type":"bill"}}],"put":[{"key":"k","value":{"n":1}}]}}`, d.ID)
	equal(t, n.first("bills").Source, "/subscriptions/order")
	s.say(`{"get":{"id":77,"key":"k"}}`)
	equal(t, string(s.next("value").Value), `{"n":1}`)

	appendOne("order")
	s.say(`{"ack":{"id":%d,"ops":[{"fly":{}}]}}`, s.next("deliver").ID)
	s.say(`{"ack":{"id":%d,"ops":[{"startRun":{"id":"by-ack","type":"w","input":"6"}}]}}`, s.next("deliver").ID)
	n.first("run/by-ack")

	appendOne("slow")
	d = s.next("deliver")
	equal(t, s.next("abort").ID, d.ID)
	s.say(`{"ack":{"id":%d,"append":[{"stream":"late","event":{"type":"late"}}]}}`, d.ID)
	n.must(n.PauseSubscription(n.ctx, "slow", ""))

	appendOne("order")
	for d = s.next("deliver"); d.Subscription != "order"; d = s.next("deliver") {
	}
	s.say(`{"bye":{}}`)
	s.say(`{"ack":{"id":%d,"append":[{"stream":"late","event":{"type":"after.bye"}}]}}`, d.ID)
	equal(t, s.next("bye").Code, "")
	equal(t, n.first("late").Type, "after.bye")
}

func TestDeliveriesEndWithTheirConnectionOrSubscription(t *testing.T) {
	slow.Test(t)
	n := newNode(t)
	n.subscribe("order")
	hello := `"subscriptions":[{"name":"order"}]`
	s := n.connect(script{hello: hello})
	n.must(n.Append(n.ctx, "in", event.ExpectAny, event.Event{Type: "order", Source: "/test"}))
	s.next("deliver")
	s.cut()
	s = n.connect(script{hello: hello})
	d := s.next("deliver")
	equal(t, d.Attempt, 2)
	s.say(`{"skip":{"id":%d}}`, d.ID)
	n.must(n.DeleteSubscription(n.ctx, "order"))
	bye := s.next("bye")
	equal(t, fmt.Sprint(bye.Code, " ", bye.Subscription, " ", bye.Retry), "not_found order false")
}

func TestUnrecordedRequestsAndTunnelsUseTheSocket(t *testing.T) {
	slow.Test(t)
	n := newNode(t)
	n.must(n.ApplyTypes(n.ctx, []byte("set: shop\ntypes:\n  price: {kind: request, recorded: false}"), client.ApplyTypesOptions{}))
	n.subscribe("price", "chat")
	began := time.Now()
	s := n.connect(script{hello: `"subscriptions":[{"name":"price","answers":["price"]},{"name":"chat","tunnels":1}]`})
	s.next("hello")
	if time.Since(began) >= 2*time.Second { // a busy machine: the hello has not waited for the members
		n.awaitMembers("price", 1)
	}

	responses := make(chan string, 1)
	go func() {
		response, err := n.Call(n.ctx, "", event.Event{Type: "price", Source: "/test"}, client.CallOptions{})
		encoded, _ := json.Marshal(response.Event)
		responses <- fmt.Sprint(string(encoded), err)
	}()
	s.say(`{"ack":{"id":%d,"respond":{"data":7},"http":{"status":303}}}`, s.next("deliver").ID)
	contains(t, <-responses, `"data":7`, "303", "<nil>")

	tunnel, err := client.OpenTunnelEvent(n.ctx, n.Client, event.Event{Type: "chat"}, client.TunnelOptions{})
	n.must(err)
	defer tunnel.Close()
	d := s.next("deliver")
	contains(t, d.line, `"subscription":"chat"`, `"tunnel":{`)
	n.must(tunnel.Send(schema.Message{Kind: schema.MessageText, Data: []byte("Why?")}))
	equal(t, s.next("frame").Text, "Why?")
	long := strings.Repeat("Because. ", 10_000)
	s.say(`{"frame":{"id":%d,"text":%q}}`, d.ID, long)
	answer, err := tunnel.Next()
	n.must(err)
	equal(t, string(answer.Data), long)
	equal(t, s.next("window").ID, d.ID)
	s.say(`{"ack":{"id":%d,"append":[{"stream":"chats","event":{"type":"ended"}}]}}`, d.ID)
	n.must(tunnel.Wait())
	n.first("chats")
}

func TestAWorkerConnectsThroughNginx(t *testing.T) {
	slow.Test(t)
	nginx.Find(t)
	n := newNode(t)
	page, err := guide.Text("../../docs/operate/workflows/hosts.md")
	n.must(err)
	block := regexp.MustCompile("(?s)```nginx\nserver \\{\n +listen [^\n]*\n(.*?)\\}\n```").FindSubmatch(page)
	direct := n.url

	n.url = nginx.Proxy(t, direct)
	_, status := n.upgrade()
	equal(t, status, http.StatusBadRequest)

	n.url = nginx.Start(t, strings.ReplaceAll(string(block[1]), "http://127.0.0.1:7420", direct))
	large := strings.Repeat("x", 900_000)
	n.connect(script{step: echo, code: func(f *flow) {
		one, other := f.begin(`"op":"step","name":"s","value":%q`, large), f.begin(`"op":"step","name":"s","value":%q`, large)
		f.returns("%d", len(f.get(one)+f.get(other)))
	}})
	equal(t, n.result("1"), "1800004")
}
