package consensus_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/feature"
)

// outcomes are the answers to clients without a session, by event id.
type outcomes struct {
	mu   sync.Mutex
	told map[string]event.Code // empty: it was appended
}

func (o *outcomes) note(id string, err *event.Error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if err == nil {
		o.told[id] = ""
	} else {
		o.told[id] = err.Code
	}
}

// Clients without a session send each event once, through partitions, crashes, transfers of
// leadership, snapshots and, every other time, a rolling upgrade. A success stands in the
// history once, and a failure never, unless it is outcome_unknown.
func TestOutcomesWithoutASessionAreTrue(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	seeds := uint64(max(*simSeeds/100, 2))
	for seed := range seeds {
		synctest.Test(t, func(t *testing.T) { judgeOutcomes(t, seed) })
	}
}

func judgeOutcomes(t *testing.T, seed uint64) {
	c := newSimCluster(t)
	defer c.endAll()
	var upgraded atomic.Bool
	upgraded.Store(seed%2 == 0)
	c.net.trip = tripOf(seed)
	c.tune = func(name string, cfg *consensus.Config) {
		if name != "n1" && !upgraded.Load() {
			cfg.FeatureLevel = feature.Floor
		}
	}
	c.startAll()
	o := &outcomes{told: map[string]event.Code{}}
	stop := make(chan struct{})
	var clients sync.WaitGroup
	for i := range 6 {
		rng := rand.New(rand.NewPCG(seed, uint64(i+1)))
		clients.Go(func() {
			for n := 0; sleep(stop, time.Duration(rng.IntN(40))*time.Millisecond); n++ {
				if node := c.node(c.names[rng.IntN(len(c.names))]); node != nil {
					id := fmt.Sprintf("e%d-%d", i, n)
					_, err := submit(node, alone(add("s", id)))
					o.note(id, err)
				}
			}
		})
	}
	rng := rand.New(rand.NewPCG(seed, 0))
	for range 6 {
		c.disturb(rng, time.Now().Add(time.Second))
		if leader := c.leader(); leader != "" {
			c.handOver(leader)
		}
		upgraded.Store(true)
		time.Sleep(2 * time.Second) // an election, and some writes
	}
	close(stop)
	clients.Wait()
	c.settle()
	o.judge(c)
}

// judge compares the clients' answers with the history.
func (o *outcomes) judge(c *simCluster) {
	c.Helper()
	stored := map[string]int{}
	for _, line := range c.history(c.names[0]) {
		stored[line[strings.LastIndexByte(line, ' ')+1:]]++
	}
	counts := map[event.Code]int{}
	for id, code := range o.told {
		counts[code]++
		switch n := stored[id]; {
		case code == "" && n != 1:
			c.Errorf("%s was appended, and stands in the history %d times", id, n)
		case code != "" && code != event.CodeOutcomeUnknown && n > 0:
			c.Errorf("%s failed with %s, and stands in the history", id, code)
		}
	}
	if counts[""] == 0 || counts[event.CodeUnavailable] == 0 {
		c.Errorf("the clients were told %v, want successes and failures", counts)
	}
}
