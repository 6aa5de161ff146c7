package consoletest

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

const (
	// HostileName is for fields that refuse control characters, and Hostile for all others.
	HostileName = `"'><img src=x onerror=alert(1)><script>alert(2)</script> javascript:alert(3) ` + "\u202eשלום"
	Hostile     = HostileName + "\x1b[31m\x07\x00\r\n</textarea>"
)

// Scene is the content of a cluster.
type Scene struct {
	// Mended makes the failing handlers and steps succeed.
	Mended atomic.Bool
	// Paths are the console's pages that show the scene, and HostilePaths the pages about hostile names.
	Paths, HostilePaths []string
	// Tunnel is open, and waits for a handler.
	Tunnel event.Position

	t       testing.TB
	ctx     context.Context
	client  *client.Client
	running sync.WaitGroup
}

// Fill makes a scene. It needs all rights. hub is the URL of another cluster, which is open to everybody.
func Fill(t testing.TB, c *client.Client, hub string) *Scene {
	t.Helper()
	s := &Scene{t: t, ctx: t.Context(), client: c}
	t.Cleanup(s.running.Wait)
	s.fillTypes()
	s.fillSubscriptions()
	s.fillQueues()
	s.fillRuns()
	s.fillKeys()
	s.fillSchedules()
	s.fillLinks(hub)
	s.fillTunnels()
	s.fillAccess()
	return s
}

// Await waits until a condition holds.
func Await(t testing.TB, what string, holds func() bool) {
	t.Helper()
	for end := time.Now().Add(2 * time.Minute); !holds(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("waited in vain until " + what)
		}
	}
}

// ok fails the test if the last of a call's results is an error.
func (s *Scene) ok(results ...any) {
	s.t.Helper()
	if err, failed := results[len(results)-1].(error); failed {
		s.t.Fatal(err)
	}
}

func (s *Scene) show(paths ...string) { s.Paths = append(s.Paths, paths...) }

// showHostile adds a path that ends with the hostile name.
func (s *Scene) showHostile(path string) {
	s.HostilePaths = append(s.HostilePaths, path+url.QueryEscape(HostileName))
}

func quoted(text string) string {
	b, _ := json.Marshal(text) // a text never fails
	return string(b)
}

func (s *Scene) append(stream, typ, data string) {
	s.t.Helper()
	s.ok(s.client.Append(s.ctx, stream, event.ExpectAny, event.Event{Source: "/shop", Type: typ, Data: []byte(data), DataContentType: "application/json"}))
}

func (s *Scene) fillTypes() {
	const file = `{"set": "billing", "closed": ["invoice."], "types": {
		"invoice.due": {"data": {"type": "object", "properties": {"order": {"type": "string"}%s}}},
		"invoice.paid": {"data": {"type": "object", "description": %s}},
		"invoice.preview": {"kind": "request", "data": {"type": "object"}, "response": {"type": "string"}}}}`
	s.ok(s.client.ApplyTypes(s.ctx, fmt.Appendf(nil, file, "", quoted(Hostile)), client.ApplyTypesOptions{}))
	s.ok(s.client.ApplyTypes(s.ctx, fmt.Appendf(nil, file, `, "currency": {"enum": ["EUR", "USD"]}`, quoted(Hostile)), client.ApplyTypesOptions{Break: "only two currencies"}))
	s.show("types", "type?name=invoice.due")
	s.HostilePaths = append(s.HostilePaths, "type?name=invoice.paid")
	s.showHostile("type?name=")
}

// fillSubscriptions leaves invoices with 9 dead letters for two reasons, and 3 pending events of which 2 fail.
func (s *Scene) fillSubscriptions() {
	due := event.Filter{Exact: map[string]string{"type": "invoice.due"}}
	for _, sub := range []event.Subscription{
		{Name: "invoices", Filter: due, OrderingKey: event.OrderByStream, Description: "Writes an invoice for each order"},
		{Name: "mail", Filter: due, StreamPrefix: "invoice/"},
		{Name: "search-index", Filter: event.Filter{Prefix: map[string]string{"type": "invoice."}}},
		{Name: "archive", Filter: due},
		{Name: HostileName, Filter: due, Description: HostileName},
	} {
		s.ok(s.client.CreateSubscription(s.ctx, sub, managers.Start{Now: true}))
	}
	s.ok(s.client.PauseSubscription(s.ctx, "archive", "until the new disks are here"))
	for i, order := range []int{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 10} {
		s.append(fmt.Sprint("invoice/", order), "invoice.due", fmt.Sprintf(`{"order":"o-%d","currency":"EUR","total":%d}`, 5500+order, 1999+i))
	}
	s.consume("mail", func(int) managers.Settlement { return managers.Settlement{Verb: managers.Ack} })
	s.consume("invoices", func(order int) managers.Settlement {
		switch {
		case order <= 6:
			return managers.Settlement{Verb: managers.Park, Reason: fmt.Sprintf("customer c-%d has no address", order)}
		case order <= 9:
			return managers.Settlement{Verb: managers.Park, Reason: `total: cannot read "seven" as a number`}
		}
		return managers.Settlement{Verb: managers.Nak, Reason: "tax service: 503 Service Unavailable", Delay: time.Hour}
	})
	s.consume(HostileName, func(order int) managers.Settlement {
		if order == 1 {
			return managers.Settlement{Verb: managers.Park, Reason: Hostile}
		}
		return managers.Settlement{Verb: managers.Nak, Reason: Hostile, Delay: time.Hour}
	})
	for name, want := range map[string][2]int{"invoices": {9, 2}, HostileName: {1, 11}, "mail": {0, 0}} {
		Await(s.t, name+" has tried its events", func() bool {
			info, err := s.client.SubscriptionBacklog(s.ctx, name, 20, client.Linearizable)
			if err != nil || info.Backlog.Matching > 0 {
				return false
			}
			failed := slices.DeleteFunc(info.Backlog.Pending, func(p client.PendingEvent) bool { return p.Attempts == 0 })
			return [2]int{info.Dead, len(failed)} == want
		})
	}
	s.show("subscriptions", "subscription?name=invoices", "subscription?name=archive")
	s.showHostile("subscription?name=")
}

func (s *Scene) consume(subscription string, fail func(order int) managers.Settlement) {
	s.running.Go(func() {
		_ = s.client.Consume(s.ctx, subscription, managers.Consumer{Handle: func(_ context.Context, d managers.Delivery) managers.Settlement { // ends with the test
			if s.Mended.Load() {
				return managers.Settlement{Verb: managers.Ack}
			}
			order, _ := strconv.Atoi(strings.TrimPrefix(d.Stream, "invoice/"))
			return fail(order)
		}})
	})
}

func (s *Scene) fillKeys() {
	for _, name := range []string{"stock", HostileBucket} {
		s.ok(s.client.CreateBucket(s.ctx, name, client.BucketConfig{History: 10}))
	}
	stock, asJSON := s.client.Bucket("stock"), client.PutOptions{ContentType: "application/json"}
	for i, shelf := range []string{"A4", "A4", "B1"} {
		s.ok(stock.Put(s.ctx, "lamp", fmt.Appendf(nil, `{"name":"Desk lamp","count":%d,"colours":["black","white"],"price":4200,"shelf":%q}`, 12-i, shelf), asJSON))
	}
	s.ok(stock.Put(s.ctx, "desk", []byte(`{"name":"Oak desk","count":3}`), asJSON))
	s.ok(stock.Put(s.ctx, "held/o-5512", []byte("lamp"), client.PutOptions{TTL: 48 * time.Hour}))
	for _, value := range []string{"\xff\x00", quoted(Hostile), Hostile} {
		s.ok(s.client.Bucket(HostileBucket).Put(s.ctx, HostileName, []byte(value), client.PutOptions{}))
	}
	s.show("keys", "keys?bucket=stock", "key?bucket=stock&key=lamp", "key?bucket=stock&key=desk")
	s.showHostile("key?bucket=" + url.QueryEscape(HostileBucket) + "&key=")
}

// HostileBucket is HostileName without the slash, which the name of a bucket cannot have.
var HostileBucket = strings.ReplaceAll(HostileName, "/", "")

// fillSchedules leaves count-stock with an open run, a skipped fire and a backfill that waits.
func (s *Scene) fillSchedules() {
	report := client.ScheduleAction{Stream: "reports", Event: event.Event{Type: "report.due"}}
	for name, spec := range map[string]client.ScheduleSpec{
		"report":      {Cron: "0 7 * * *", Zone: "Asia/Kolkata", Description: "The daily sales report", Action: report},
		"count-stock": {Cron: "30 2 * * *", Zone: "Europe/Berlin", Action: client.ScheduleAction{Start: &workflows.Start{Type: "count"}}},
		"reminders":   {Cron: "*/15 * * * 1-7", Action: client.ScheduleAction{Event: event.Event{Type: "reminder.due"}}},
		HostileName:   {Cron: "0 7 * * *", Description: HostileName, Action: client.ScheduleAction{Stream: HostileName, Event: event.Event{Type: HostileName}}},
	} {
		if hour := time.Now().UTC().Hour(); strings.HasSuffix(spec.Cron, "* * *") && hour < 3 {
			spec.Cron = "0 15 * * *" // so that it is not due during a test
		}
		s.ok(s.client.CreateSchedule(s.ctx, name, spec))
	}
	for _, name := range []string{"report", "count-stock", "count-stock"} {
		s.ok(s.client.Trigger(s.ctx, name))
	}
	s.ok(s.client.Backfill(s.ctx, "count-stock", time.Now().Add(-5*24*time.Hour), time.Now().Add(-time.Hour)))
	s.ok(s.client.PauseSchedule(s.ctx, "reminders", "until the mail server is back"))
	s.ok(s.client.PauseSchedule(s.ctx, HostileName, HostileName))
	s.show("schedules", "schedule?name=report", "schedule?name=count-stock", "schedule?name=reminders")
	s.showHostile("schedule?name=")
}

// fillLinks leaves the link hub stopped by a refused event, and the link depot paused.
func (s *Scene) fillLinks(hub string) {
	other, err := client.New(client.Config{Servers: []string{hub}})
	s.ok(err)
	defer other.Close()
	s.ok(other.ApplyTypes(s.ctx, []byte(`{"set": "parcels", "types": {"parcel.packed": {"data": {"required": ["weight"]}}}}`), client.ApplyTypesOptions{}))
	config := client.LinkConfig{To: []string{hub}, As: "shop", Send: []string{"parcel.*"}, Receive: []string{"price.changed"}, Ask: []string{"route.plan"}}
	s.ok(s.client.CreateLink(s.ctx, "hub", config, managers.Start{}))
	s.append("parcel/1", "parcel.packed", `{"weight":3}`)
	s.append("parcel/2", "parcel.packed", `{}`)
	Await(s.t, "the hub refuses an event", func() bool {
		l, err := s.client.Link(s.ctx, "hub")
		return err == nil && l.Sent.Refused != nil
	})

	absent := httptest.NewServer(http.NotFoundHandler())
	s.t.Cleanup(absent.Close)
	s.ok(s.client.CreateLink(s.ctx, "depot", client.LinkConfig{To: []string{absent.URL}, As: "shop", Send: []string{"stock.*"}, Receive: []string{HostileName}}, managers.Start{}))
	s.ok(s.client.PauseLink(s.ctx, "depot", HostileName))
	s.show("links", "link?name=hub")
	s.HostilePaths = append(s.HostilePaths, "link?name=depot")
}

func (s *Scene) fillTunnels() {
	s.ok(s.client.CreateSubscription(s.ctx, event.Subscription{Name: "support", Stream: "chat"}, managers.Start{Now: true}))
	for _, typ := range []string{HostileName, "chat.session"} {
		s.running.Go(func() {
			_, _ = client.OpenTunnelEvent(s.ctx, s.client, event.Event{Source: "/shop", Type: typ}, client.TunnelOptions{Stream: "chat", Kept: true, Timeout: time.Hour}) // ends with the test
		})
		Await(s.t, "the tunnel is open", func() bool {
			for info, err := range s.client.Tunnels(s.ctx, false) {
				s.Tunnel = info.ID
				if err == nil && info.Type == typ {
					return true
				}
			}
			return false
		})
		if typ == HostileName {
			s.ok(s.client.CloseTunnel(s.ctx, s.Tunnel, HostileName))
			s.HostilePaths = append(s.HostilePaths, "tunnel?id="+s.Tunnel.String())
		}
	}
	s.show("tunnels?ended=1", "tunnel?id="+s.Tunnel.String())
}

func (s *Scene) fillAccess() {
	s.show("owners", "owners?name=visitor/v-1")
	s.showHostile("owners?name=visitor/")
	s.ok(s.client.SetRole(s.ctx, client.Role{Name: "billing", Limit: client.RoleLimit{Requests: 100}, Grants: []client.Grant{
		{May: []string{"append", "read"}, Names: map[string][]string{"streams": {"invoice/*", HostileName}}},
	}}))
	s.ok(s.client.CreateToken(s.ctx, "billing", time.Now().Add(90*24*time.Hour)))
	s.ok(s.client.BindRole(s.ctx, "token/billing", "billing"))
	s.ok(s.client.BindRole(s.ctx, "oidc/"+HostileName, "oncall"))
	s.ok(s.client.RevokeKey(s.ctx, [32]byte{0xa7, 0x1c}, "a lost laptop"))
	s.show("access")
}
