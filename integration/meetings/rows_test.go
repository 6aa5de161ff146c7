package meetings

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
)

// row is one way to have pieces booked.
type row struct {
	name           string
	prepare        func(*testing.T) // finds its tools, or skips; may be nil
	define, remove func(*site)      // its subscriptions, links and buckets
	program        func(*site)      // starts the program, and adds to site.stops
	order          func(*site, *piece)
	// disturb acts while the bank delays its answer to a piece, before the program stops; may be nil.
	disturb func(*site)
	// retry waits until edri has given a piece up, calls bank.answerAll, and has the piece tried again.
	retry func(*site, *piece)
	// repeat has a finished piece done a second time.
	repeat    func(*site, *piece)
	streams   string            // the prefix of the streams that columns delete; empty: orders
	slots     int               // for tunnels, in each manager; 0: the default
	expires   bool              // a piece has a deadline of less than a week
	senseless map[string]string // why a column does not apply
}

func rows() []row {
	return []row{
		searches(), pastValues(), filteredDeliveries(),
		deliveries("deliveries"), streamChecks(), deciders(), ledgers(), recordedLosses(), requests(), pushes(), webhooks(), links(), schedules(), scheduledRuns(), delayedEvents(),
		runsInGo(), runsInPython(), runsInTypeScript(), bulkRetries(), children(), spawnedRuns(), requestsOfRuns(), queues(),
		riskyRepairs(), gatedRepairs(), changedInputs(), cleanups(), openWork(), keptTunnels(), suspendedTunnels(), restartedAnswers(), keys(), readers(), sqlFiles(), exports(), outputs(), blobs(),
	}
}

// billing is the name of the subscription that takes the orders.
const billing = "billing"

// grace is how long a program waits for the bank when it stops.
const grace = 50 * time.Millisecond

func subscription(name, typ string) event.Subscription {
	return event.Subscription{
		Name: name, Filter: event.Filter{Exact: map[string]string{"type": typ}}, MaxDeliver: 10, Backoff: []time.Duration{10 * time.Millisecond}, MaxHoldAge: holdAge,
	}
}

func (n *node) subscribe(s event.Subscription) {
	must(n.CreateSubscription(n.ctx, s, managers.Start{Now: true}))
}

// manage runs a manager of an existing subscription.
func (n *node) manage(name string, register func(*managers.Manager)) (stop func()) {
	m := must(managers.New(name, managers.Config{Existing: true, Tunnels: n.row.slots, Grace: grace, Logger: quiet}))
	register(m)
	c := n.Client
	return n.background(func(ctx context.Context) error { return m.Run(ctx, c) })
}

// handle adds a handler to the site's program.
func (s *site) handle(name, typ string, h func(context.Context, string) (managers.Effects, error)) {
	s.stops = append(s.stops, s.manage(name, func(m *managers.Manager) { managers.Handle(m, typ, h) }))
}

// bill is a handler that books a piece.
func (w *world) bill(ctx context.Context, piece string) (managers.Effects, error) {
	return managers.Emit(receipts, booked, piece), w.bank.book(ctx, managers.DeliveryFrom(ctx).EffectID(), piece)
}

// billAndRespond is bill for a request.
func (w *world) billAndRespond(ctx context.Context, piece string) (managers.Effects, error) {
	effects, err := w.bill(ctx, piece)
	effects.Respond(piece)
	return effects, err
}

// deliveries is also the base of the other rows.
func deliveries(name string) row {
	return row{
		name:    name,
		define:  func(s *site) { s.subscribe(subscription(billing, ordered)) },
		remove:  func(s *site) { check(s.DeleteSubscription(s.ctx, billing)) },
		program: func(s *site) { s.handle(billing, ordered, s.bill) },
		order:   func(s *site, p *piece) { must(s.Append(s.ctx, orders, event.ExpectAny, p.event())) },
		retry: func(s *site, _ *piece) {
			n := s.booker()
			s.await("a dead letter", func() bool { return must(n.Subscription(s.ctx, billing, client.Linearizable)).Dead > 0 })
			s.bank.answerAll()
			must(n.SeekSubscription(s.ctx, billing, managers.Start{})) // the dead letter must keep its id even so
			must(n.RedriveAll(s.ctx, billing))
		},
		repeat: func(s *site, p *piece) {
			must(s.SeekSubscription(s.ctx, billing, managers.Start{Position: p.after + 1}))
		},
	}
}

func requests() row {
	r := deliveries("requests")
	r.expires = true
	r.program = func(s *site) { s.handle(billing, ordered, s.billAndRespond) }
	redrive, seek := r.retry, r.repeat
	r.retry = func(s *site, p *piece) {
		p.atRisk = true // the caller may have its error before the redrive
		redrive(s, p)
	}
	r.repeat = func(s *site, p *piece) {
		p.want = 1 // an answered request is not handled again
		seek(s, p)
	}
	r.order = func(s *site, p *piece) {
		id := must(s.Send(s.ctx, orders, p.event(), client.CallOptions{Timeout: time.Hour}))
		p.outcome = func(s *site) error {
			o, err := s.RequestOutcome(s.ctx, id)
			switch {
			case err != nil:
				return err
			case o.State == client.RequestExpired:
				return errors.New("the request has expired")
			case len(o.Responses) > 0:
				return client.AsProblem(&o.Responses[0])
			}
			return nil
		}
	}
	return r
}

func pushes() row {
	r := deliveries("pushes")
	r.define = func(s *site) {
		push := subscription(billing, ordered)
		push.Target = &event.Target{Push: s.bank.URL, Binary: true}
		s.subscribe(push)
	}
	r.program = func(s *site) {
		must(s.ResumeSubscription(s.ctx, billing))
		s.stops = append(s.stops, func() { must(s.PauseSubscription(s.ctx, billing, "")) })
	}
	r.senseless = map[string]string{"deploy": "a push has no code"}
	return r
}

// In links, a handler at each site makes a sale of an order. The headquarters book the sales.
func links() row {
	const sold, link = "piece.sold", "headquarters"
	r := deliveries("links")
	r.define = func(s *site) {
		if s.headquarters == nil {
			s.headquarters = s.newNode()
			s.headquarters.startNode()
			s.headquarters.subscribe(subscription(billing, sold))
			s.headquarters.manage(billing, func(m *managers.Manager) { managers.Handle(m, sold, s.bill) })
		}
		s.subscribe(subscription(billing, ordered))
		config := client.LinkConfig{To: s.headquarters.Servers(), Send: []string{sold}, As: s.name, MaxHoldAge: holdAge}
		must(s.CreateLink(s.ctx, link, config, managers.Start{First: true}))
	}
	r.remove = func(s *site) {
		check(s.DeleteSubscription(s.ctx, billing))
		check(s.DeleteLink(s.ctx, link))
	}
	r.program = func(s *site) {
		must(s.ResumeLink(s.ctx, link))
		s.handle(billing, ordered, func(_ context.Context, piece string) (managers.Effects, error) {
			return managers.Emit(orders+"/sold", sold, piece), nil
		})
	}
	return r
}

// due is the time of a timed piece. If the program does not run, the column comes first.
func (s *site) due() time.Time {
	if len(s.stops) == 0 {
		return s.now().Add(time.Second)
	}
	return s.now().Add(200 * time.Millisecond)
}

// schedule makes a schedule that fires once.
func (s *site) schedule(p *piece, action client.ScheduleAction) {
	s.await("a schedule whose time has not passed", func() bool {
		_, err := s.CreateSchedule(s.ctx, p.name, client.ScheduleSpec{At: s.due(), CatchUp: client.CatchUpAll, Action: action})
		if err != nil {
			s.Log(err)
		}
		return err == nil
	})
}

func schedules() row {
	r := deliveries("schedules")
	r.order = func(s *site, p *piece) {
		e := p.event()
		e.ID = ""
		s.schedule(p, client.ScheduleAction{Stream: orders, Event: e})
	}
	r.repeat = func(s *site, p *piece) { must(s.Trigger(s.ctx, p.name)) }
	return r
}

func delayedEvents() row {
	r := deliveries("delayed events")
	r.order = func(s *site, p *piece) { must(s.AppendLater(s.ctx, orders, p.event(), s.due())) }
	return r
}

func keptTunnels() row {
	const talk = schema.Tunnel[string, string](ordered)
	r := deliveries("kept tunnels")
	r.expires = true
	r.program = func(s *site) {
		w := s.world
		s.stops = append(s.stops, s.manage(billing, func(m *managers.Manager) {
			managers.HandleTunnel(m, talk, func(ctx context.Context, t *managers.Tunnel[string, string]) (err error) {
				*managers.EffectsFrom(ctx), err = w.bill(ctx, t.First())
				return err
			})
		}))
	}
	r.order = func(s *site, p *piece) {
		t := must(client.OpenTunnel(s.ctx, s.Client, talk, p.name, client.TunnelOptions{Stream: orders, Kept: true, Timeout: time.Hour}))
		t.Detach()
		p.tunnel = t.ID()
		p.outcome = func(s *site) error {
			info, err := s.TunnelInfo(s.ctx, t.ID())
			if err == nil && info.Err != nil {
				return fmt.Errorf("the tunnel has ended: %v", info.Err)
			}
			return err
		}
	}
	const why = "a tunnel that has ended stays ended, and its caller has the outcome"
	r.senseless = map[string]string{"retry": why, "reset": why}
	return r
}

// In suspendedTunnels, the piece under way loses the only slot to another piece.
func suspendedTunnels() row {
	r := keptTunnels()
	r.name = "suspended tunnels"
	r.slots = 1
	r.define = func(s *site) {
		patient := subscription(billing, ordered)
		patient.MaxDeliver = 100
		patient.Backoff = append(slices.Repeat([]time.Duration{100 * time.Millisecond}, 10), time.Second)
		s.subscribe(patient)
	}
	r.disturb = func(s *site) {
		begun := s.open[len(s.open)-1]
		next := s.order("next", s.bank.delay)
		s.await("the suspension of "+begun.name, func() bool {
			return s.bank.count(next.name) > 0 && strings.HasPrefix(must(s.TunnelInfo(s.ctx, begun.tunnel)).Reason, "suspended")
		})
	}
	return r
}

// In keys, each piece is a new value of one key, and a handler books the changes.
func keys() row {
	const put = "edri.kv.put"
	r := deliveries("keys")
	r.define = func(s *site) {
		must(s.CreateBucket(s.ctx, orders, client.BucketConfig{}))
		s.subscribe(subscription(billing, put))
	}
	r.remove = func(s *site) {
		check(s.DeleteSubscription(s.ctx, billing))
		check(s.DeleteBucket(s.ctx, orders))
	}
	r.program = func(s *site) { s.handle(billing, put, s.bill) }
	r.order = func(s *site, p *piece) {
		must(s.Bucket(orders).Put(s.ctx, "last", p.json(), client.PutOptions{ContentType: "application/json"}))
	}
	return r
}
