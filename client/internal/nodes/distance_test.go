package nodes

import (
	"cmp"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/transport"
)

// zones is a network in virtual time, with the nodes a, b and c. The client begins at a.
type zones struct {
	mu       sync.Mutex
	ms       [3]float64 // the round trips; 0: the node is down
	leader   string
	changeC  func(*edriv1.StatusResponse)
	requests int
}

func (z *zones) RoundTrip(r *http.Request) (*http.Response, error) {
	id := r.URL.Hostname()
	z.mu.Lock()
	z.requests++
	ms := z.ms[id[0]-'a']
	status := &edriv1.StatusResponse{NodeId: id, Version: "0.8", LeaderId: cmp.Or(z.leader, "c"), Ready: true, Epoch: []byte("e")}
	if id == "c" && z.changeC != nil {
		z.changeC(status)
	}
	z.mu.Unlock()
	if ms == 0 {
		return nil, errors.New("down")
	}
	time.Sleep(time.Duration(ms * float64(time.Millisecond)))
	body, err := proto.Marshal(status)
	w := httptest.NewRecorder()
	w.Header().Set("Content-Type", r.Header.Get("Content-Type"))
	_, _ = w.Write(body)
	return w.Result(), err
}

func (z *zones) with(change func()) {
	z.mu.Lock()
	defer z.mu.Unlock()
	change()
}

func (z *zones) client(t *testing.T) *Cluster {
	c := new(Cluster)
	logger := slog.New(slog.DiscardHandler)
	c.Init(Config{
		Addresses:  transport.Addresses{Servers: []string{"http://a:1", "http://b:1", "http://c:1"}},
		HTTPClient: &http.Client{Transport: z}, Logger: logger, RestoreLogger: logger,
	})
	t.Cleanup(c.Close)
	c.Launch(c.keepChoosing)
	return c
}

// wantNodes uses a client for some time, and checks the sequence of its nodes.
func wantNodes(t *testing.T, c *Cluster, d time.Duration, want string) {
	t.Helper()
	var used []byte
	for began := time.Now(); time.Since(began) < d; time.Sleep(100 * time.Millisecond) {
		used = append(used, c.Servers.Any().URL[len("http://")])
	}
	if got := string(slices.Compact(used)); got != want {
		t.Errorf("got the nodes %s, want %s", got, want)
	}
}

func TestAClientChoosesItsNodeByDistance(t *testing.T) {
	t.Parallel()
	far := [3]float64{20, 20, 20}
	for name, test := range map[string]struct {
		zones *zones
		want  string
	}{
		"all near":          {&zones{ms: [3]float64{0.9, 0.1, 0.1}}, "a"},
		"all far":           {&zones{ms: far}, "ac"},
		"beside a follower": {&zones{ms: [3]float64{20, 2, 20}}, "ab"},
		"small gain":        {&zones{ms: [3]float64{20, 16, 32}}, "a"},
		"leader is down":    {&zones{ms: [3]float64{20, 20, 0}}, "a"},
		"not ready":         {&zones{ms: far, changeC: func(s *edriv1.StatusResponse) { s.Ready = false }}, "a"},
		"another cluster":   {&zones{ms: far, changeC: func(s *edriv1.StatusResponse) { s.Epoch = []byte("x") }}, "a"},
		"another release":   {&zones{ms: far, changeC: func(s *edriv1.StatusResponse) { s.Version = "old" }}, "a"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { wantNodes(t, test.zones.client(t), 3*time.Minute, test.want) })
		})
	}
}

func TestAClientFollowsElectionsButNotLoad(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		z := &zones{ms: [3]float64{20, 20, 20}}
		c := z.client(t)
		wantNodes(t, c, 400*time.Millisecond, "a")
		z.with(func() {
			if z.requests > 0 {
				t.Errorf("a short program made %d measurements", z.requests)
			}
		})
		wantNodes(t, c, time.Second, "ac")
		c.Servers.failedAt(c.Servers.Any())
		wantNodes(t, c, 50*time.Second, "a")
		z.with(func() { z.leader = "b" })
		wantNodes(t, c, 6*time.Second, "ab")
		z.with(func() { z.ms[1] = 300 })
		wantNodes(t, c, 3*time.Minute, "b")
	})
}

func TestABurstOfLoadDoesNotMoveAClient(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		z := &zones{ms: [3]float64{20, 0.2, 0.2}}
		z.changeC = func(*edriv1.StatusResponse) { z.ms[0] = 0.2 } // the burst ends when the survey begins
		wantNodes(t, z.client(t), time.Minute, "a")
	})
}

func TestAnIdleClientMeasuresNothing(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := (&zones{ms: [3]float64{20, 20, 20}}).client(t)
		c.Launch(c.keepLearning)
		time.Sleep(3 * time.Minute)
		if n := c.Servers.Chosen.Load(); n != nil {
			t.Errorf("the client has moved to %s", n.URL)
		}
	})
}

func TestALoadBalancerDoesNotCountAsTheLeader(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		z := &zones{ms: [3]float64{20, 20, 20}}
		c := z.client(t)
		for _, id := range []string{"a", "b", "a", "c"} {
			z.with(func() { z.changeC = func(s *edriv1.StatusResponse) { s.NodeId = id } })
			wantNodes(t, c, 2*time.Minute, "a")
		}
	})
}
