package connector

import (
	"context"
	"math/rand/v2"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/internal/base/silence"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/format/rpcnames"
)

const (
	packetBytes = 1400
	slowRate    = 6000 // bytes a second: 48 kbit/s
	// Every 33rd packet of a connection is lost, and holds up the later ones. Every fifth repair takes long.
	lossEvery               = 33
	shortRepair, longRepair = 2 * time.Second, 16 * time.Second
)

// slowLine carries real HTTP/2 from a site to its hub. Its buffers take everything, as a kernel's do.
// It is the hub's net.Listener.
type slowLine struct {
	*world
	site, hub *cluster
	accepted  chan net.Conn
	dials     atomic.Int32
	// cutAfter ends each connection after so many packets; 0: never.
	cutAfter int
	// pullsLast ends each Pull after this time, as a proxy does with a quiet one. With pullsHang none is served.
	pullsLast time.Duration
	pullsHang bool

	mu   sync.Mutex
	free [2]time.Time // when each direction can take its next packet
}

func onSlowLine(t *testing.T, l *slowLine, test func(t *testing.T)) {
	inWorld(t, func(t *testing.T, w *world) {
		l.world, l.site, l.hub, l.accepted = w, w.open("site", nil), w.open("hub", nil), make(chan net.Conn, 100)
		l.site.leads().newTransport = func(n *line) transport {
			n.dialer = l.dial
			return n.newTransport()
		}
		server := &http.Server{Handler: l, Protocols: new(http.Protocols), HTTP2: &http.HTTP2Config{SendPingTimeout: 5 * time.Second, PingTimeout: silence.PingTimeout}}
		server.Protocols.SetUnencryptedHTTP2(true)
		w.running.Go(func() { _ = server.Serve(l) })
		config := &edriv1.LinkConfig{To: []string{"http://hub.invalid"}, As: "site", Send: orders, Receive: orders}
		must(l.site.leads().Create(w.ctx, consensus.Caller{}, &edriv1.CreateLinkRequest{Name: "hub", Config: config}))
		time.Sleep(greetEvery)
		test(t)
	})
}

// eachSlowWay runs a test with the site as the source, and with the hub.
func eachSlowWay(t *testing.T, cutAfter int, test func(t *testing.T, l *slowLine, from, to *cluster)) {
	t.Parallel()
	up, down := &slowLine{cutAfter: cutAfter}, &slowLine{cutAfter: cutAfter}
	t.Run("send", func(t *testing.T) { onSlowLine(t, up, func(t *testing.T) { test(t, up, up.site, up.hub) }) })
	t.Run("receive", func(t *testing.T) { onSlowLine(t, down, func(t *testing.T) { test(t, down, down.hub, down.site) }) })
}

func (l *slowLine) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Header.Get(silence.LinkHeader) == "" {
		l.t.Errorf("%s does not ask for the patience of a link", r.URL.Path)
	}
	switch {
	case r.URL.Path != rpcnames.LinksPullProcedure:
	case l.pullsHang:
		<-r.Context().Done()
	case l.pullsLast > 0:
		_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(l.pullsLast))
	}
	handlerOf(l.hub.leads().Connector, r.URL.Path).ServeHTTP(w, r)
}

func (l *slowLine) Addr() net.Addr { return &net.TCPAddr{} }
func (l *slowLine) Close() error   { return nil }

func (l *slowLine) Accept() (net.Conn, error) {
	select {
	case conn := <-l.accepted:
		return conn, nil
	case <-l.ctx.Done():
		return nil, net.ErrClosed
	}
}

func (l *slowLine) dial(context.Context, string, string) (net.Conn, error) {
	l.dials.Add(1)
	site, near := net.Pipe()
	hub, far := net.Pipe()
	ctx, cut := context.WithCancel(l.ctx)
	context.AfterFunc(ctx, func() { _, _ = near.Close(), far.Close() })
	go l.carry(ctx, cut, near, far, 0)
	go l.carry(ctx, cut, far, near, 1)
	l.accepted <- hub
	return site, nil
}

func (l *slowLine) carry(ctx context.Context, cut func(), from, to net.Conn, direction int) {
	defer cut()
	packets := make(chan []byte, 2000)
	go func() {
		defer close(packets)
		defer cut()
		for {
			packet := make([]byte, packetBytes)
			n, err := from.Read(packet)
			if err != nil {
				return
			}
			packets <- packet[:n]
		}
	}()
	full := 0 // only full packets count, so that the losses do not depend on the scheduler
	for packet := range packets {
		wait := l.queue(direction, len(packet))
		if len(packet) == packetBytes {
			full++
			switch {
			case full == l.cutAfter:
				return
			case full%(5*lossEvery) == 0:
				wait += longRepair
			case full%lossEvery == 0:
				wait += shortRepair
			}
		}
		if timing.Sleep(ctx, wait) != nil {
			return
		}
		_, _ = to.Write(packet) // the other direction notices a failure
	}
}

// queue returns when a packet has crossed the line, which all connections share.
func (l *slowLine) queue(direction, bytes int) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	wait := max(time.Until(l.free[direction]), 0) + time.Duration(bytes)*time.Second/slowRate
	l.free[direction] = time.Now().Add(wait)
	return wait
}

func (l *slowLine) alarms() (atSite, atHub string) {
	atSite, _, _, _ = l.site.counts()
	atHub, _, _, _ = l.hub.counts()
	return atSite, atHub
}

// putNoise appends orders that cannot be compressed.
func (c *cluster) putNoise(n, bytes int) (ids []string) {
	random, data := rand.NewChaCha8([32]byte{}), make([]byte, bytes)
	for range n {
		_, _ = random.Read(data)
		ids = append(ids, c.put("order", 1, data...)...)
	}
	return ids
}

func TestALargeEventCrossesASlowLineWithLosses(t *testing.T) {
	eachSlowWay(t, 0, func(t *testing.T, l *slowLine, from, to *cluster) {
		dials, ids := l.dials.Load(), from.putNoise(1, 700_000)
		for range 8 {
			time.Sleep(20 * time.Second)
			for _, m := range []*edriv1.Link{l.site.status("hub"), l.hub.status("site")} {
				if m.State != stateConnected || m.Sent.Behind+m.Received.Behind != 1 || m.Sent.Lag+m.Received.Lag == 0 {
					t.Fatalf("while the event crosses, the link is %v", m)
				}
			}
			if atSite, atHub := l.alarms(); atSite+atHub != "" {
				t.Fatalf("the alarms are %q and %q", atSite, atHub)
			}
		}
		time.Sleep(time.Minute)
		to.has("order", ids)
		if more := l.dials.Load() - dials; more > 1 {
			t.Errorf("the link has dialled %d times, want only the connection for Push", more)
		}
	})
}

func TestABacklogCrossesASlowLineThatKeepsBreaking(t *testing.T) {
	slow.Test(t)
	eachSlowWay(t, 30, func(_ *testing.T, _ *slowLine, from, to *cluster) {
		ids := from.putNoise(200, 850)
		time.Sleep(90 * time.Second)
		to.has("order", ids)
	})
}

func TestAnEventThatBeginsAgainAndAgainIsAnAlarmAtBothSides(t *testing.T) {
	eachSlowWay(t, 30, func(t *testing.T, l *slowLine, from, _ *cluster) {
		from.putNoise(1, 60_000)
		time.Sleep(2 * alarmStalled)
		if atSite, atHub := l.alarms(); atSite == "" || atHub == "" {
			t.Errorf("the alarms are %q and %q", atSite, atHub)
		}
	})
}

func TestALinkThatGetsNoBatchShowsItsLagAndRaisesAnAlarm(t *testing.T) {
	t.Parallel()
	l := &slowLine{pullsHang: true}
	onSlowLine(t, l, func(t *testing.T) {
		l.hub.put("order", 3)
		time.Sleep(2 * alarmStalled)
		if f := l.hub.status("site").Sent; f.Behind != 3 || f.Lag < int64(alarmStalled) {
			t.Errorf("the flow is %v", f)
		}
		if atSite, atHub := l.alarms(); !strings.Contains(atSite, "is stalled: events wait") || !strings.Contains(atHub, "is stalled: the other side says: events wait") {
			t.Errorf("the alarms are %q and %q", atSite, atHub)
		}
	})
}

func TestTheEndOfAQuietStreamSparesTheOtherDirection(t *testing.T) {
	t.Parallel()
	l := &slowLine{pullsLast: time.Minute}
	onSlowLine(t, l, func(*testing.T) {
		ids := l.site.putNoise(1, 400_000)
		time.Sleep(3 * time.Minute)
		l.hub.has("order", ids)
	})
}

func TestEventsThatAreNotChosenAreNoLag(t *testing.T) {
	eachWay(t, holdFor(0), func(t *testing.T, _ *world, from, _ *cluster, flow func() *edriv1.LinkFlow) {
		for i := range 200 {
			if i < 50 || i%37 == 0 {
				from.put("other", 1)
			}
			time.Sleep(700 * time.Millisecond)
			if f := flow(); f.Behind != 0 {
				t.Fatalf("the flow is %v", f)
			}
		}
	})
}
