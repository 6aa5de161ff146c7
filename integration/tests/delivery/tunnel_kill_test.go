package delivery_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
)

// tunnelsEnv makes the test binary a handler of tunnels. The value is the name of its subscription.
const tunnelsEnv = "EDRI_TEST_TUNNELS"

const (
	liveEcho   = schema.Tunnel[[]byte, []byte]("live.echo")
	keptEcho   = schema.Tunnel[[]byte, []byte]("kept.echo")
	keptCat    = schema.Tunnel[[]byte, []byte]("kept.cat") // served by edri tunnel serve
	liveDigest = schema.Tunnel[[]byte, []byte]("live.digest")
)

func digestOf(data []byte) []byte { return fmt.Appendf(nil, "%x", sha256.Sum256(data)) }

// runTunnelHandlers serves the tunnels. Each handler commits digests of its input to a stream of its tunnel.
func runTunnelHandlers(subscription string) error {
	c, err := client.New(client.Config{Servers: strings.Split(os.Getenv("EDRI_URL"), ",")})
	if err != nil {
		return err
	}
	m, err := managers.New(subscription, managers.Config{Existing: true, Concurrency: 16})
	if err != nil {
		return err
	}
	seen := func(ctx context.Context, data []byte) managers.Effects {
		return managers.Emit("seen/"+managers.DeliveryFrom(ctx).Stream, "seen", digestOf(data))
	}
	managers.HandleTunnel(m, liveEcho, func(ctx context.Context, t *managers.Tunnel[[]byte, []byte]) error {
		var all bytes.Buffer
		_, err := io.Copy(io.MultiWriter(&all, t.Writer()), t.Reader())
		*managers.EffectsFrom(ctx) = seen(ctx, all.Bytes())
		return err
	})
	managers.HandleTunnel(m, liveDigest, func(ctx context.Context, t *managers.Tunnel[[]byte, []byte]) error {
		all, err := io.ReadAll(t.Reader())
		if err != nil {
			return err
		}
		*managers.EffectsFrom(ctx) = seen(ctx, all)
		return t.Send(digestOf(all))
	})
	// The first half of each echo goes before the commit, so that a successor must leave it out.
	managers.HandleTunnel(m, keptEcho, func(ctx context.Context, t *managers.Tunnel[[]byte, []byte]) error {
		for message, err := range t.Receive() {
			if err == nil {
				err = errors.Join(t.Send(message[:len(message)/2]), t.Flush())
			}
			if err == nil {
				err = t.Commit(seen(ctx, message), message[len(message)/2:])
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
	return m.Run(context.Background(), c)
}

// talk is the input of one tunnel. The test releases its messages step by step.
type talk struct {
	name     string
	typ      schema.Tunnel[[]byte, []byte]
	messages [][]byte
	steps    []chan struct{} // message i may be sent when steps[i] is closed; the last is for the end
	heard    func()          // is called for each message of the handler
}

func (k *talk) await(ctx context.Context, step int) error {
	select {
	case <-k.steps[step]:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// 200 tunnels carry messages while leaders, followers, gateways, handlers and all nodes at once are killed.
// The handler of the live echoes stays: its death would break them, as promised.
func TestTunnelsOutliveKills(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := harness.Start(t, 3)
	ctx := harness.Within(t, 5*time.Minute)
	servers := strings.Join(c.URLs(), ",")
	sdk, err := client.New(client.Config{Servers: c.URLs()})
	harness.Must(t, err)
	t.Cleanup(func() { _ = sdk.Close() })
	for name, types := range map[string][]schema.Tunnel[[]byte, []byte]{"steady": {liveEcho}, "mortal": {keptEcho, liveDigest}, "cat": {keptCat}} {
		s := event.Subscription{Name: name, MaxDeliver: 100, Backoff: []time.Duration{10 * time.Millisecond}}
		for _, typ := range types {
			s.Filter.Any = append(s.Filter.Any, event.Filter{Exact: map[string]string{"type": string(typ)}})
		}
		harness.Must(t, sdk.Subscribe(ctx, s, managers.Start{}))
	}
	startProcess(t, "steady", os.Args[0], servers, []string{tunnelsEnv + "=steady"})
	handlers := []*cluster.Process{
		startProcess(t, "mortal0", os.Args[0], servers, []string{tunnelsEnv + "=mortal"}),
		startProcess(t, "mortal1", os.Args[0], servers, []string{tunnelsEnv + "=mortal"}),
		startProcess(t, "cat", c.Edri(), servers, nil, "tunnel", "serve", "--subscription", "cat", "--", "cat"),
	}
	gateways := startTunnelGateways(t, c)

	seed := rand.Uint64()
	t.Logf("seed %d", seed)
	random := rand.New(rand.NewPCG(seed, 0))
	restart := func(p *cluster.Process) { harness.Must(t, errors.Join(p.Kill(), p.Start())) }
	kills := []func(){
		func() { restart(harness.Leader(t, c).Process) },
		func() { restart(c.Followers(harness.Leader(t, c))[random.IntN(2)].Process) },
		func() { harness.Must(t, errors.Join(c.KillAll(), c.StartAll(ctx))) },
		func() { restart(gateways[0].Process) },
		func() { restart(gateways[1].Process); restart(harness.Leader(t, c).Process) },
		func() { restart(handlers[0]); restart(handlers[2]) },
		func() { restart(handlers[1]) },
	}
	if harness.Soak() {
		kills = slices.Repeat(kills, 8)
	}
	random.Shuffle(len(kills), func(i, j int) { kills[i], kills[j] = kills[j], kills[i] })

	steps := make([]chan struct{}, len(kills)+2) // the first shows that all tunnels are open
	for i := range steps {
		steps[i] = make(chan struct{})
	}
	direct := func(ctx context.Context, k *talk) ([]byte, error) { return talkDirectly(ctx, sdk, k) }
	socket := func(ctx context.Context, k *talk) ([]byte, error) { return talkBySocket(ctx, gateways, k) }
	ctx, fail := context.WithCancelCause(ctx)
	var talks []*talk
	var talking sync.WaitGroup
	defer talking.Wait()
	defer fail(nil)
	var begun, liveEchoes atomic.Int64
	for _, group := range []struct {
		n    int
		typ  schema.Tunnel[[]byte, []byte]
		talk func(context.Context, *talk) ([]byte, error)
	}{{50, liveEcho, direct}, {50, keptEcho, direct}, {10, keptCat, direct}, {10, liveDigest, direct}, {40, liveEcho, socket}, {40, keptEcho, socket}} {
		for range group.n {
			k := &talk{name: fmt.Sprint("talk-", len(talks)), typ: group.typ, steps: steps}
			for range len(steps) - 1 {
				size := 2 + random.IntN(2000)
				if group.typ == liveDigest || random.IntN(50) == 0 {
					size += 100_000
				}
				message := make([]byte, size)
				for i := range message {
					message[i] = byte(random.Uint32())
				}
				k.messages = append(k.messages, message)
			}
			first := sync.OnceFunc(func() { begun.Add(1) })
			k.heard = func() {
				if first(); k.typ == liveEcho {
					liveEchoes.Add(1)
				}
			}
			talks = append(talks, k)
			talking.Go(func() {
				want := bytes.Join(k.messages, nil)
				if k.typ == liveDigest {
					want = digestOf(want)
				}
				got, err := group.talk(ctx, k)
				if err == nil && !bytes.Equal(got, want) {
					err = fmt.Errorf("got %d bytes with the digest %s, want %d with %s", len(got), digestOf(got), len(want), digestOf(want))
				}
				if err != nil {
					fail(fmt.Errorf("%s of type %s: %w", k.name, k.typ, err))
				}
			})
		}
	}
	until := func(holds func() bool) {
		for ; !holds(); time.Sleep(time.Millisecond) {
			harness.Must(t, context.Cause(ctx))
		}
	}
	close(steps[0])
	until(func() bool { return begun.Load() == int64(len(talks)) })
	for i, kill := range kills {
		goal := liveEchoes.Load() + 1 + random.Int64N(80) // a random moment while messages are under way
		close(steps[i+1])
		until(func() bool { return liveEchoes.Load() >= goal })
		kill()
		harness.Must(t, c.WaitReady(ctx))
	}
	close(steps[len(steps)-1])
	talking.Wait()
	harness.Must(t, context.Cause(ctx))
	checkHandlersSaw(ctx, t, sdk, talks)
}

// checkHandlersSaw compares the digests that the handlers have committed with the callers' input.
func checkHandlersSaw(ctx context.Context, t *testing.T, c *client.Client, talks []*talk) {
	t.Helper()
	for _, k := range talks {
		var got, want []string
		for e, err := range c.Read(ctx, client.Query{Stream: "seen/" + k.name, Consistency: client.Linearizable}) {
			harness.Must(t, err)
			got = append(got, string(e.Data))
		}
		switch k.typ {
		case keptEcho:
			for _, message := range k.messages {
				want = append(want, string(digestOf(message)))
			}
		case liveEcho, liveDigest:
			want = []string{string(digestOf(bytes.Join(k.messages, nil)))}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s of type %s: the handler committed %.8q, want %.8q", k.name, k.typ, got, want)
		}
	}
	all, continued := 0, 0
	for info, err := range c.Tunnels(ctx, true) {
		harness.Must(t, err)
		if all++; info.Attempt > 1 {
			continued++
		}
	}
	if all != len(talks) || continued < 100 {
		t.Errorf("%d tunnels exist and %d had several handlers, want %d and all 100 kept ones", all, continued, len(talks))
	}
}

// heldFile is an input whose end can be read only after the last step.
type heldFile struct {
	ctx  context.Context
	talk *talk
	*bytes.Reader
}

func (f heldFile) ReadAt(p []byte, offset int64) (int, error) {
	if offset+int64(len(p)) >= f.Size() {
		f.talk.heard()
		if err := f.talk.await(f.ctx, len(f.talk.messages)); err != nil {
			return 0, err
		}
	}
	return f.Reader.ReadAt(p, offset)
}

// talkDirectly returns the handler's output.
func talkDirectly(ctx context.Context, c *client.Client, k *talk) (output []byte, err error) {
	o := client.TunnelOptions{Stream: k.name, Kept: k.typ == keptEcho || k.typ == keptCat, Timeout: time.Minute}
	if k.typ == liveDigest {
		o.Input = heldFile{ctx, k, bytes.NewReader(bytes.Join(k.messages, nil))}
	}
	tunnel, err := client.OpenTunnel(ctx, c, k.typ, nil, o)
	if err != nil {
		return nil, err
	}
	if o.Input == nil {
		go func() { // its errors are those of Receive too
			for i := 0; k.await(ctx, i) == nil; i++ {
				if i == len(k.messages) {
					_ = tunnel.CloseSend()
					return
				}
				_ = tunnel.Send(k.messages[i])
			}
		}()
	}
	for message, err := range tunnel.Receive() {
		if err != nil {
			return nil, err
		}
		output = append(output, message...)
		k.heard()
	}
	return output, tunnel.Wait()
}
