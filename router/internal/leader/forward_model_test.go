package leader

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/forward"
)

// switchModel is a cluster whose requests three sites answer. Each delivery begins a transfer, which
// follows the connector's steps. A transfer goes on after its member has lost the lease.
type switchModel struct {
	*rapid.T
	s         *stage
	sites     []*siteModel
	transfers []*transfer
	delayed   []func() // copies of requests that are on the line
	requests  map[event.Position]event.Epoch
	responses int
}

// siteModel has the keys of an answering side; TestAKeyStandsForTheRequestOrItsWithdrawal shows that the machine agrees.
type siteModel struct {
	*seat
	id           event.Epoch
	subscription string
	handles      bool
	keys         map[event.Position]bool // true: the request was made and had its effect; false: it was withdrawn
	begun        int                     // deliveries that have a transfer
}

type transfer struct {
	site    *siteModel
	request event.Position
	token   []byte
	next    func() // nil while a commit is on its way, and at the end
}

func TestWhateverHappensARequestHasOneEffectInAllClusters(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		dir, err := os.MkdirTemp("", "edri-router-")
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = os.RemoveAll(dir) }()
		w := &switchModel{T: t, s: stageIn(openHall(t, dir)), requests: map[event.Position]event.Epoch{}}
		defer func() { _ = w.s.Core.Close() }()
		w.s.elect()
		w.s.link(shared, forward.Ask("c"))
		for id, subscription := range map[event.Epoch]string{siteA: shared, siteB: shared, siteC: forward.Ask("c")} {
			w.sites = append(w.sites, &siteModel{id: id, subscription: subscription, keys: map[event.Position]bool{},
				seat: &seat{stage: w.s, name: forward.Member(id, "n1"), held: map[event.Position]*Delivery{}}})
		}
		slices.SortFunc(w.sites, func(a, b *siteModel) int { return int(a.id[0]) - int(b.id[0]) })
		for _, site := range w.sites {
			site.handles = rapid.Bool().Draw(t, "handles")
			w.connect(site)
		}
		for range rapid.IntRange(50, 200).Draw(t, "steps") {
			w.step()
		}
		w.finish()
		w.judge()
	})
}

func (w *switchModel) step() {
	site := rapid.SampledFrom(w.sites).Draw(w.T, "site")
	switch n := rapid.IntRange(0, 24).Draw(w.T, "step"); n {
	case 0, 1:
		from, op := event.Epoch{}, request1(fmt.Sprint("q", len(w.requests)), time.Hour, 1)
		if n == 1 {
			from, op = site.id, forwarded(fmt.Sprint("q", len(w.requests)), site.id)
			op.GetSendRequest().Timeout = int64(time.Hour)
		}
		w.requests[event.Position(w.s.Must(op).GetRequestSent().Position)] = from
	case 2:
		site.handles = !site.handles
	case 3: // the site is cut off
		if site.m != nil {
			site.m.Leave(false)
			site.m = nil
		}
	case 4, 5:
		w.connect(site)
	case 6: // the leader dies, with some of its proposals
		w.s.commitFirst(rapid.IntRange(0, len(w.s.log)).Draw(w.T, "committed"))
		w.s.elect()
		for _, site := range w.sites {
			site.m = nil
		}
	case 7:
		w.s.wait(rapid.SampledFrom([]time.Duration{leaseTick, 2100 * time.Millisecond}).Draw(w.T, "wait"))
	case 8:
		if len(w.delayed) > 0 {
			rapid.SampledFrom(w.delayed).Draw(w.T, "delayed copy")()
		}
	case 9, 10, 11:
		w.s.step()
	case 12, 13, 14:
		w.s.commit()
	default:
		if ready := w.ready(); len(ready) > 0 {
			ready[rapid.IntRange(0, len(ready)-1).Draw(w.T, "transfer")].proceed()
		}
	}
}

func (w *switchModel) connect(site *siteModel) {
	if site.m == nil {
		w.s.rejoin(site.seat, site.subscription, 1000)
	}
}

// ready begins the transfers of new deliveries, and returns all transfers that have a next step.
func (w *switchModel) ready() (ready []*transfer) {
	for _, site := range w.sites {
		for _, p := range site.events[site.begun:] {
			if w.requests[p] == site.id {
				w.Fatalf("request %d went back to its cluster", p)
			}
			t := &transfer{site: site, request: p}
			if d := site.held[p]; d != nil {
				t.token = d.Token
			}
			t.next = func() { w.claim(t, false) }
			w.transfers = append(w.transfers, t)
		}
		site.begun = len(site.events)
	}
	for _, t := range w.transfers {
		if t.next != nil {
			ready = append(ready, t)
		}
	}
	return ready
}

func (t *transfer) proceed() {
	next := t.next
	t.next = nil
	next()
}

// forget ends the member's part in a transfer.
func (t *transfer) forget() {
	if d := t.site.held[t.request]; d != nil && string(d.Token) == string(t.token) {
		delete(t.site.held, t.request)
	}
}

func (w *switchModel) claim(t *transfer, decline bool) {
	claim := &edriv1.ClaimRequest{Subscription: t.site.subscription, Request: uint64(t.request), Cluster: t.site.id[:], Decline: decline}
	w.s.claim(claim, func(code string) {
		switch {
		case code == "unavailable" || code == "outcome_unknown":
			t.next = func() { w.claim(t, decline) }
		case code == "" && !decline:
			t.next = func() { w.send(t) }
		default:
			t.next = func() {
				if t.forget(); t.site.m != nil {
					t.site.m.GiveBack([]Held{{t.request, t.token}})
				}
			}
		}
	})
}

// send makes the request at the site. A copy of it stays on the line, and may arrive at any time.
func (w *switchModel) send(t *transfer) {
	keys := t.site.keys
	arrive := func() {
		if _, used := keys[t.request]; !used && t.site.handles {
			keys[t.request] = true
		}
	}
	arrive()
	w.delayed = append(w.delayed, arrive)
	t.next = func() {
		if !keys[t.request] {
			keys[t.request] = false
			t.next = func() { w.claim(t, true) }
			return
		}
		w.responses++
		ack := &edriv1.Settle{Subscription: t.site.subscription, Position: uint64(t.request), Token: t.token}
		t.forget()
		w.s.settle(ack, func(string) {}, response(uint64(t.request), fmt.Sprint("r", w.responses)))
	}
}

// finish ends the faults, and lets every delayed copy arrive at a site with a handler.
func (w *switchModel) finish() {
	open := func(p event.Position) bool { return w.s.responseType(p) == "open" }
	for round := 0; slices.ContainsFunc(slices.Collect(maps.Keys(w.requests)), open); round++ {
		if round == 2000 {
			w.Fatalf("requests stay open:\n%s", w.s.dump())
		}
		for _, site := range w.sites {
			w.connect(site)
		}
		ready := w.ready()
		for _, t := range ready {
			t.proceed()
		}
		if w.s.run(); len(ready) == 0 || round%10 == 9 {
			w.s.pass(postponeTime / 2)
		}
	}
	for _, site := range w.sites {
		site.handles = true
	}
	for _, arrive := range w.delayed {
		arrive()
	}
}

func (w *switchModel) judge() {
	for p := range w.requests {
		effects := 0
		for _, site := range w.sites {
			if site.keys[p] {
				effects++
			}
		}
		want, known := map[string]int{"test": 1, forward.NoResponderType: 0}[w.s.responseType(p)]
		if !known || effects != want {
			w.Fatalf("request %d has %d effects, and its response is %s", p, effects, w.s.responseType(p))
		}
	}
}
