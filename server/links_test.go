package server

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/pki"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/server/backups"
	"github.com/edri-io/edri/server/config"
)

// linked is a cluster of one in a test of links.
type linked struct {
	*testing.T
	running
	*client.Client
	ctx context.Context
}

func newLinked(t *testing.T, cfg config.Config) *linked {
	t.Helper()
	s := start(t, cfg)
	s.awaitReady(t)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	t.Cleanup(cancel)
	c := must[*client.Client](t)(s.clientAs(access.Local))
	t.Cleanup(func() { _ = c.Close() })
	return &linked{t, s, c, ctx}
}

// fixed is single with an address that stays the same.
func fixed(t *testing.T) config.Config {
	cfg := single(t)
	cfg.Listen = freeAddress(t)
	return cfg
}

func (n *linked) ok(err error) {
	n.Helper()
	if err != nil {
		n.Fatal(err)
	}
}

// link makes a link to another cluster.
func (n *linked) link(name string, to *linked, config client.LinkConfig) client.Link {
	n.Helper()
	config.To = []string{to.URL()}
	return must[client.Link](n.T)(n.CreateLink(n.ctx, name, config, managers.Start{}))
}

// put appends events, each written as STREAM:TYPE:ID. Their source is the first letter of the id.
func (n *linked) put(events ...string) {
	n.Helper()
	for _, e := range events {
		f := strings.Split(e, ":")
		must[client.Appended](n.T)(n.Append(n.ctx, f[0], event.ExpectAny, event.Event{ID: f[2], Source: "/" + f[2][:1], Type: f[1]}))
	}
}

func (n *linked) events(q client.Query) (list []event.Recorded) {
	n.Helper()
	for e, err := range n.Read(n.ctx, q) {
		n.ok(err)
		list = append(list, e)
	}
	return list
}

// has waits until the last id has arrived. Then the copies must be these, in their order.
func (n *linked) has(ids ...string) []event.Recorded {
	n.Helper()
	var copies []event.Recorded
	var got []string
	await(n.ctx, n.T, fmt.Sprint("copies ", ids), func() bool {
		copies, got = slices.DeleteFunc(n.events(client.Query{}), func(e event.Recorded) bool { return e.Origin == "" }), nil
		for _, e := range copies {
			got = append(got, e.ID)
		}
		return slices.Contains(got, ids[len(ids)-1])
	})
	if !slices.Equal(got, ids) {
		n.Fatalf("the copies are %v, want %v", got, ids)
	}
	return copies
}

// is waits until a link has a state, for a reason with a text in it.
func (n *linked) is(name string, state client.LinkState, reason string) (l client.Link) {
	n.Helper()
	defer func() {
		if n.Failed() {
			n.Logf("the link is %s: %s", l.State, l.Reason)
		}
	}()
	await(n.ctx, n.T, fmt.Sprintf("link %s is %s: %s", name, state, reason), func() bool {
		if now, err := n.Link(n.ctx, name); err == nil {
			l = now
		}
		return l.State == state && strings.Contains(l.Reason, reason)
	})
	return l
}

// alarms waits for an alarm with a text in it; without a text, until there is none of links.
func (n *linked) alarms(text string) {
	n.Helper()
	await(n.ctx, n.T, "alarm: "+text, func() bool {
		status, err := n.Node().Status()
		n.ok(err)
		return (text != "") == slices.ContainsFunc(status.Alarms, func(a string) bool { return strings.HasPrefix(a, "link ") && strings.Contains(a, text) })
	})
}

// told returns the data of the only event of a type.
func (n *linked) told(typ string) (data map[string]string) {
	n.Helper()
	list := n.events(client.Query{Type: typ})
	if len(list) != 1 || !strings.HasPrefix(list[0].Stream, "links/") {
		n.Fatalf("events of type %s: %v, want one in the link's stream", typ, list)
	}
	n.ok(json.Unmarshal(list[0].Data, &data))
	return data
}

func (n *linked) secret(name, text string) {
	n.Helper()
	dir := string(n.cfg.SecretsDir())
	n.ok(os.MkdirAll(dir, 0o700))
	n.ok(os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
}

var anyType = []string{"*"}

func TestALinkCopiesTheChosenEventsBothWays(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	site, hub := newLinked(t, single(t)), newLinked(t, single(t))
	site.put("eu/1:order.placed:a0")
	hub.put("eu/1:price.set:b0")
	site.link("hub", hub, client.LinkConfig{Send: []string{"order.*", "stock.low"}, Receive: anyType, StreamPrefix: "eu/", Prefix: "far/", As: "berlin"})
	l := site.is("hub", client.LinkConnected, "")
	if l.PeerName != "berlin" {
		t.Fatalf("the new link is %+v", l)
	}
	site.put("eu/1:order.placed:a1", "us/1:order.placed:a2", "eu/1:stock.lower:a3")
	kind := map[string]event.Value{event.AttrKind: event.String(event.KindResponse)}
	must[client.Appended](t)(site.Append(site.ctx, "eu/1", event.ExpectAny, event.Event{ID: "a4", Source: "/a", Type: "order.priced", Extensions: kind}))
	sent := event.Event{ID: "a5", Source: "/a", Type: "stock.low", Data: []byte(`{ "n" : 1.0 }`), Extensions: map[string]event.Value{event.AttrOrigin: event.String("forged")}}
	at := must[client.Appended](t)(site.Append(site.ctx, "eu/2", event.ExpectAny, sent))
	got := hub.has("a1", "a5")[1]
	if got.Stream != "far/eu/2" || string(got.Data) != string(sent.Data) || got.Origin != fmt.Sprint(l.Cluster, ":", at.Position) || !slices.Equal(got.Route, []string{l.Cluster}) {
		t.Errorf("the copy is %+v", got)
	}
	if text := hub.get(t, fmt.Sprint("/v1/events/", got.Position), isOK); !strings.Contains(text, `"edriroute":"`+l.Cluster) || strings.Contains(text, "forged") {
		t.Errorf("the copy in JSON is %s", text)
	}
	hub.put("eu/1:price.set:b1")
	site.has("b1")

	other := hub.is("berlin", client.LinkConnected, "")
	if !other.Accepted || other.Peer != l.Cluster || other.Cluster != l.Peer || !slices.Equal(other.Config.Send, anyType) || len(other.Config.To) > 0 {
		t.Errorf("the other side lists %+v", other)
	}
	await(site.ctx, t, "the counts", func() bool {
		l = site.is("hub", client.LinkConnected, "")
		return l.Sent.Events == 2 && l.Received.Events == 1 && l.Sent.Bytes > 0 && l.Sent.Behind == 0 && l.Sent.Cursor >= at.Position
	})

	must[client.Link](t)(site.PauseLink(site.ctx, "hub", "cable work"))
	site.put("eu/1:order.placed:a6", "eu/1:invoice.made:a7")
	if l = site.is("hub", client.LinkPaused, "cable work"); l.Sent.Behind != 2 {
		t.Errorf("the paused link is %d behind, want 2", l.Sent.Behind)
	}
	hub.is("berlin", client.LinkPaused, "the other side")
	l.Config.Send = []string{"order.*", "invoice.*"}
	must[client.Link](t)(site.UpdateLink(site.ctx, "hub", l.Config))
	must[client.Link](t)(site.ResumeLink(site.ctx, "hub"))
	hub.has("a1", "a5", "a6", "a7")

	must[client.Link](t)(hub.PauseLink(hub.ctx, "berlin", ""))
	site.put("eu/1:order.placed:a8")
	site.is("hub", client.LinkDown, "is paused")
	must[client.Link](t)(hub.ResumeLink(hub.ctx, "berlin"))
	hub.has("a1", "a5", "a6", "a7", "a8")

	site.ok(site.DeleteLink(site.ctx, "hub"))
	if list, _, err := site.Links(site.ctx); err != nil || len(list) > 0 {
		t.Errorf("links are left: %v, %v", list, err)
	}
}

func TestTwoClustersHaveOneLink(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	a, b := newLinked(t, single(t)), newLinked(t, single(t))
	a.link("b", b, client.LinkConfig{Send: anyType})
	a.is("b", client.LinkConnected, "")
	for name, c := range map[string]struct {
		from, to *linked
		want     event.Code
	}{"second": {a, b, event.CodeExists}, "back": {b, a, event.CodeExists}, "self": {a, a, event.CodeInvalid}, "b": {a, b, event.CodeExists}} {
		if l, err := c.from.CreateLink(a.ctx, name, client.LinkConfig{To: []string{c.to.URL()}, Send: anyType}, managers.Start{}); err == nil && l.State != client.LinkConnected {
			c.from.is(name, client.LinkStopped, "") // the machine is so busy that the first contact came late
		} else {
			codeIs(t, name, err, c.want)
		}
	}

	b.ok(b.DeleteLink(b.ctx, "site"))
	a.put("s:t:a1")
	a.is("b", client.LinkStopped, "removed")
	must[client.Link](t)(a.ResumeLink(a.ctx, "b"))
	b.has("a1")
}

func TestBadLinksAreRefused(t *testing.T) {
	t.Parallel()
	n := newLinked(t, single(t))
	to := []string{n.URL()}
	for want, config := range map[string]client.LinkConfig{
		"1 to 16 addresses":    {Send: anyType},
		"carry nothing":        {To: to},
		"only at the end":      {To: to, Send: []string{"a.*.b"}},
		"such as a.*,b.*":      {To: to, Send: []string{"a.* b.*"}},
		"links do not carry":   {To: to, Receive: []string{"edri.run.*"}},
		"links do not copy":    {To: to, Send: anyType, Prefix: "kv/"},
		"without a path":       {To: to, Send: anyType, Token: "../node.json"},
		"plain text":           {To: []string{"http://hub.invalid"}, Send: anyType, Token: "t"},
		"has a credential":     {To: []string{"https://me:secret@hub.invalid"}, Send: anyType},
		"both or neither":      {To: []string{"hub.invalid"}, Send: anyType, Cert: "c"},
		"must not be negative": {To: to, Send: anyType, Rate: -1},
	} {
		if _, err := n.CreateLink(n.ctx, "l", config, managers.Start{}); event.CodeOf(err) != event.CodeInvalid || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: %v, want %q", config, err, want)
		}
	}
}

func TestARingCopiesAnEventOnceToEachCluster(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	a, b, c := newLinked(t, single(t)), newLinked(t, single(t)), newLinked(t, single(t))
	for from, to := range map[*linked]*linked{a: b, b: c, c: a} {
		from.link("next", to, client.LinkConfig{Send: anyType})
		from.is("next", client.LinkConnected, "")
	}
	a.put("s:t:a1")
	if route := c.has("a1")[0].Route; len(route) != 2 {
		t.Errorf("the route is %v", route)
	}
	c.put("s:t:c1")
	b.has("a1", "c1")
	a.has("c1")
	await(c.ctx, t, "the count", func() bool { return c.is("next", client.LinkConnected, "").Sent.Events > 0 })
	if n := c.is("next", client.LinkConnected, "").Sent.Events; n != 1 {
		t.Errorf("c has sent %d events, want only its own", n)
	}
}

func TestARefusedEventStopsTheLinkUntilItIsSkipped(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for name, sends := range map[string]bool{"sent": true, "received": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			small := single(t)
			small.Limits.EventData, small.Limits.Ops = 100, 3
			from, to := newLinked(t, single(t)), newLinked(t, small)
			must[[]client.TypeDifference](t)(to.ApplyTypes(to.ctx, []byte(`{set: s, types: {typed: {data: {type: object}}}}`), client.ApplyTypesOptions{}))
			to.put("other:t:a2", "s:t:a3") // the first can never be copied, the second is a duplicate
			from.put("s:t:a1", "s:t:a2", "s:t:a3", "s:t:a4")
			large := must[client.Appended](t)(from.Append(from.ctx, "s", event.ExpectAny, event.Event{ID: "a5", Source: "/a", Type: "t", Data: make([]byte, 101)}))
			from.put("s:t:a6", "s:typed:a7", "s:t:a8")
			dials, config := from, client.LinkConfig{To: []string{to.URL()}, Send: anyType}
			if !sends {
				dials, config = to, client.LinkConfig{To: []string{from.URL()}, Receive: anyType}
			}
			must[client.Link](t)(dials.CreateLink(dials.ctx, "l", config, managers.Start{First: true}))

			dials.is("l", client.LinkStopped, `id "a5"`)
			dials.alarms(`id "a5"`)
			to.has("a1", "a4")
			if data := to.told("edri.link.skipped"); data["id"] != "a2" {
				t.Errorf("skipped at once: %v", data)
			}
			_, err := dials.SkipLinkEvent(dials.ctx, "l", large.Position+1)
			codeIs(t, "skip another event", err, event.CodeCheckFailed)
			must[client.Link](t)(dials.SkipLinkEvent(dials.ctx, "l", large.Position))
			dials.is("l", client.LinkStopped, `id "a7"`)
			to.has("a1", "a4", "a6")
			if list := to.events(client.Query{Type: "edri.link.skipped"}); len(list) != 2 || !strings.Contains(string(list[1].Data), `"id":"a5","reason":"too_large`) {
				t.Errorf("skipped: %v", list)
			}
			must[[]client.TypeDifference](t)(to.ApplyTypes(to.ctx, []byte(`{set: s, types: {typed: {}}}`), client.ApplyTypesOptions{}))
			to.has("a1", "a4", "a6", "a7", "a8")
			to.alarms("has skipped 1 copy")
			links, _, err := to.Links(to.ctx)
			to.ok(err)
			must[client.Link](t)(to.PauseLink(to.ctx, links[0].Name, ""))
			must[client.Link](t)(to.ResumeLink(to.ctx, links[0].Name))
			to.alarms("")
			dials.alarms("")
		})
	}
}

func TestALinkNeedsItsSecretsAndRights(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	certs, cfg := newCertified(t), single(t)
	cfg.TLS = certs.node("n1")
	site, hub := newLinked(t, single(t)), newLinked(t, cfg)
	grant := func(verbs, object, name string) client.Grant {
		return client.Grant{May: strings.Split(verbs, ","), Names: map[string][]string{object: {name}}}
	}
	maker := client.Role{Name: "maker", Grants: []client.Grant{grant("define,connect", "links", "hub"), grant("read", "streams", "*")}}
	site.ok(site.SetRole(site.ctx, maker))
	site.ok(site.BindRole(site.ctx, "token/ann", "maker"))
	site.ok(site.BindRole(site.ctx, "token/root", access.Admin))
	site.ok(site.UnbindRole(site.ctx, access.Anonymous, access.Admin))
	ann := must[*client.Client](t)(site.clientAs("token/ann"))
	defer ann.Close()
	config := client.LinkConfig{To: []string{hub.URL()}, Token: "hub.token", CA: "hub.crt", Send: anyType, Receive: anyType}
	_, err := ann.CreateLink(site.ctx, "hub", config, managers.Start{First: true})
	codeIs(t, "a secret that the maker may not use", err, event.CodeDenied)
	maker.Grants = append(maker.Grants, grant("use", "secrets", "hub.*"))
	site.ok(site.SetRole(site.ctx, maker))
	must[client.Link](t)(ann.CreateLink(site.ctx, "hub", config, managers.Start{First: true}))
	site.put("s:t:a1")
	site.alarms("create " + filepath.Join(string(site.cfg.SecretsDir()), "hub.token"))

	folder := certs.folder(pki.Holder{Kind: pki.Client, Name: "berlin"}, time.Now())
	site.secret("hub.crt", string(must[[]byte](t)(os.ReadFile(filepath.Join(newCertified(t).node("n1"), "ca.crt")))))
	site.secret("hub.token", must[string](t)(hub.CreateToken(hub.ctx, "berlin", time.Time{})))
	site.is("hub", client.LinkStopped, "unknown authority")
	site.secret("hub.crt", string(must[[]byte](t)(os.ReadFile(filepath.Join(folder, "ca.crt")))))
	site.is("hub", client.LinkStopped, "token/berlin has no role")
	hub.ok(hub.BindRole(hub.ctx, "token/berlin", access.Link))
	if actor := hub.has("a1")[0].Actor; actor != "token/berlin" {
		t.Errorf("the copy's actor is %q", actor)
	}

	hub.put("prices:t:b1")
	site.is("hub", client.LinkStopped, `token/ann lacks the right {may: [append], streams: ["prices"]}`)
	maker.Grants = append(maker.Grants, grant("append", "streams", "prices"))
	site.ok(site.SetRole(site.ctx, maker))
	site.has("b1")

	// A certificate is another principal, and its role does not allow all streams.
	site.secret("hub.cert", string(must[[]byte](t)(os.ReadFile(filepath.Join(folder, "client.crt")))))
	site.secret("hub.key", string(must[[]byte](t)(os.ReadFile(filepath.Join(folder, "client.key")))))
	narrow := client.Role{Name: access.Link, Grants: []client.Grant{grant("connect", "links", "berlin"), grant("read", "streams", "pri*")}}
	hub.ok(hub.SetRole(hub.ctx, narrow))
	hub.ok(hub.BindRole(hub.ctx, "client/berlin", access.Link))
	config.Token, config.Cert, config.Key = "", "hub.cert", "hub.key"
	must[client.Link](t)(ann.UpdateLink(site.ctx, "hub", config))
	hub.put("prices:t:b2")
	site.is("hub", client.LinkStopped, "belongs to another principal")
	must[client.Link](t)(hub.PauseLink(hub.ctx, "berlin", ""))
	if l := must[client.Link](t)(hub.ResumeLink(hub.ctx, "berlin")); l.Actor != "token/berlin" {
		t.Errorf("after a pause the link belongs to %q", l.Actor)
	}
	must[client.Link](t)(hub.ResumeLink(hub.ctx, "berlin"))
	site.is("hub", client.LinkStopped, `client/berlin lacks the right {may: [read], streams: ["*"]}`)
	config.StreamPrefix = "prices"
	must[client.Link](t)(ann.UpdateLink(site.ctx, "hub", config))
	site.has("b1", "b2")
}

func TestALinkSaysThatTheOtherSideKnowsNoLinks(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	old := httptest.NewUnstartedServer(http.NotFoundHandler())
	old.Config.Protocols = new(http.Protocols)
	old.Config.Protocols.SetUnencryptedHTTP2(true)
	old.Start()
	defer old.Close()
	n := newLinked(t, single(t))
	must[client.Link](t)(n.CreateLink(n.ctx, "l", client.LinkConfig{To: []string{old.URL}, Send: anyType}, managers.Start{}))
	n.alarms("knows no links: upgrade it")
	n.ok(n.stop())
}

// backup returns the path of a new backup.
func (n *linked) backup() string {
	n.Helper()
	file := must[*os.File](n.T)(os.Create(filepath.Join(n.TempDir(), "backup.edri")))
	n.ok(n.Backup(n.ctx, client.BackupOptions{}, func() (io.Writer, error) { return file, nil }))
	n.ok(file.Close())
	return file.Name()
}

// restored starts a cluster from a backup, at an address.
func restored(t *testing.T, backup, listen string) *linked {
	t.Helper()
	cfg := single(t)
	cfg.Listen = listen
	must[backups.RestoreInfo](t)(backups.Restore(t.Context(), backups.RestoreOptions{Path: backup, DataDir: cfg.DataDir, NodeID: cfg.NodeID, RaftAdvertise: cfg.RaftListen}))
	return newLinked(t, cfg)
}

func TestALinkGoesOnAfterRestores(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	site, hub := newLinked(t, single(t)), newLinked(t, fixed(t))
	id := site.link("hub", hub, client.LinkConfig{Send: anyType, Receive: anyType}).Cluster
	site.is("hub", client.LinkConnected, "")
	exchange := func(a, b string) {
		site.put("s:t:" + a)
		hub.put("s:t:" + b)
	}
	exchange("a1", "b1")
	hub.has("a1")
	site.has("b1")
	ofSite, ofHub := site.backup(), hub.backup()
	exchange("a2", "b2")
	hub.has("a1", "a2")
	site.has("b1", "b2")

	hub.ok(hub.stop())
	stranger := single(t)
	stranger.Listen = hub.cfg.Listen
	other := newLinked(t, stranger)
	site.alarms("another cluster is at the address")
	must[client.Link](t)(site.ResumeLink(site.ctx, "hub"))
	site.is("hub", client.LinkStopped, "another cluster")
	other.ok(other.stop())
	must[client.Link](t)(site.PauseLink(site.ctx, "hub", "")) // takes the resume back

	hub = restored(t, ofHub, hub.cfg.Listen)
	hub.is("site", client.LinkPaused, "was restored")
	exchange("a3", "b3") // b3 has a position that the site has passed
	must[client.Link](t)(site.ResumeLink(site.ctx, "hub"))
	hub.has("a1", "a2", "a3")
	site.has("b1", "b2", "b3")

	// A copy beside the original stays away until somebody resumes it. Then it takes the link.
	original := site
	site = restored(t, ofSite, "127.0.0.1:0")
	site.alarms("this cluster was restored")
	site.put("s:t:a4")
	original.put("s:t:a5")
	hub.has("a1", "a2", "a3", "a5")
	if l := must[client.Link](t)(site.ResumeLink(site.ctx, "hub")); l.Cluster != id {
		t.Errorf("the restored cluster has the id %s, want %s", l.Cluster, id)
	}
	hub.has("a1", "a2", "a3", "a5", "a4")
	site.has("b1", "b3")
	original.put("s:t:a6")
	original.alarms("a restored copy has taken the link")
	original.ok(original.stop())

	ofHub = hub.backup()
	hub.ok(hub.stop())
	hub = restored(t, ofHub, hub.cfg.Listen)
	site.alarms("the other side was restored")
	must[client.Link](t)(hub.ResumeLink(hub.ctx, "site"))
	exchange("a7", "b7")
	hub.has("a1", "a2", "a3", "a5", "a4", "a7")
	site.has("b1", "b3", "b7")
	site.alarms("")
}
