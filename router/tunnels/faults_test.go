package tunnels

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/core/timers"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/frames"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/router"
)

// pair is a tunnel between clients of two followers.
type pair struct {
	*cluster
	id              event.Position
	from, to        *client
	caller, handler *frames.End
}

func withPair(t *testing.T, cfg frames.Config, test func(*pair)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		defer c.close()
		p := &pair{cluster: c, from: c.newClient(1), to: c.newClient(2)}
		p.caller, p.id = p.from.open("key", cfg)
		p.handler = p.to.accept(time.Minute)
		time.Sleep(time.Second)
		test(p)
	})
}

func bothKinds(t *testing.T, test func(*pair)) {
	t.Parallel()
	for name, kept := range map[string]bool{"live": false, "kept": true} {
		t.Run(name, func(t *testing.T) { withPair(t, frames.Config{Kept: kept}, test) })
	}
}

func (c *cluster) passes(from, to *frames.End, text string) {
	c.Helper()
	c.ok(frames.Send(from, 0, text))
	if got, err := frames.Next[string](to); got != text || err != nil {
		c.Fatalf("received %q, %v, want %q", got, err, text)
	}
}

// ends waits until the tunnel is over for an end. That must take between after and a second more.
func (c *cluster) ends(e *frames.End, after time.Duration, code event.Code, text string) {
	c.Helper()
	began := time.Now()
	<-e.Context().Done()
	err, took := context.Cause(e.Context()), time.Since(began)
	if event.CodeOf(err) != code || !strings.Contains(err.Error(), text) || took < after || took >= after+time.Second {
		c.Errorf("the tunnel ended after %v with %v, want %s %q after %v", took, err, code, text, after)
	}
}

func (c *cluster) frames(stream string) (list []string) {
	v := c.leading().View()
	defer v.Close()
	r := v.Journal().Read(log.Query{StreamPrefix: stream})
	defer r.Close()
	for r.Next() {
		list = append(list, string(must(frameOf(0, r.Record().Event)).Data))
	}
	return list
}

func TestSilenceEndsNothing(t *testing.T) {
	bothKinds(t, func(p *pair) {
		p.passes(p.caller, p.handler, "a")
		time.Sleep(time.Second)
		before := p.row(p.id).changes
		time.Sleep(5 * time.Minute)
		if p.row(p.id).changes != before {
			p.Errorf("a silent tunnel was changed")
		}
		p.passes(p.handler, p.caller, "b")
	})
}

func TestLiveFramesNeedNoCommit(t *testing.T) {
	t.Parallel()
	withPair(t, frames.Config{}, func(p *pair) {
		before := p.row(p.id).changes
		p.depose()
		p.from.moveTo(2)
		p.passes(p.caller, p.handler, "a")
		p.to.moveTo(0)
		p.passes(p.handler, p.caller, "b")
		if p.row(p.id).changes != before {
			p.Errorf("the tunnel was changed")
		}
	})
}

func TestALiveTunnelOutlastsTheCutOfEachPeerStream(t *testing.T) {
	t.Parallel()
	withPair(t, frames.Config{}, func(p *pair) {
		for _, peer := range p.peerStreams {
			p.ok(errors.Join(frames.Send(p.caller, 0, "in"), frames.Send(p.handler, 0, "out")))
			time.Sleep(latency + latency/2) // both frames are between the nodes
			peer.cut()
			time.Sleep(time.Second)
			if in, out := must(frames.Next[string](p.handler)), must(frames.Next[string](p.caller)); in != "in" || out != "out" {
				p.Errorf("received %q and %q", in, out)
			}
			p.passes(p.caller, p.handler, "a")
			p.passes(p.handler, p.caller, "b")
		}
	})
}

func TestKeptFramesAreCommittedInBatches(t *testing.T) {
	t.Parallel()
	withPair(t, frames.Config{Kept: true}, func(p *pair) {
		began, before := time.Now(), p.row(p.id).changes
		if p.passes(p.handler, p.caller, "first"); time.Since(began) > 10*latency {
			p.Errorf("the first frame after a pause took %v", time.Since(began))
		}
		for range 1000 {
			p.ok(frames.Send(p.handler, 0, "word"))
			time.Sleep(time.Millisecond)
		}
		if commits := p.row(p.id).changes - before; commits < 19 || commits > 22 {
			p.Errorf("the words of a second took %d commits, want one for each 50 ms", commits)
		}
	})
}

func TestAPausedHandlerIsFenced(t *testing.T) {
	t.Parallel()
	withPair(t, frames.Config{Kept: true}, func(p *pair) {
		p.passes(p.handler, p.caller, "one")
		p.to.vanish()
		time.Sleep(handlerTime - time.Second)
		p.elect(1) // the time begins again
		successor := p.newClient(0)
		if successor.accept(handlerTime-time.Second) != nil {
			p.Fatalf("the handler was replaced too early")
		}
		next := successor.accept(5 * time.Second)
		if err := p.handler.Commit(frames.All, nil, []frames.Frame{{Data: []byte("late")}}); event.CodeOf(err) != event.CodeStaleToken {
			p.Errorf("the paused handler's commit: %v", err)
		}
		p.ok(frames.Send(next, 0, "one"))
		p.passes(next, p.caller, "two")
		if got := fmt.Sprint(p.frames(event.TunnelStreamPrefix)); got != "[one two]" || p.row(p.id).Attempt != 2 {
			p.Errorf("the frames are %s in attempt %d", got, p.row(p.id).Attempt)
		}
	})
}

func TestASuccessorSkipsBytesOrContinues(t *testing.T) {
	t.Parallel()
	withPair(t, frames.Config{Kept: true}, func(p *pair) {
		e := p.handler
		for _, text := range []string{"abc", "abcdef"} {
			must(io.WriteString(e.Writer(), text))
			p.ok(e.Finish(frames.Ending{Verb: frames.Fail}, nil))
			e = p.to.accept(time.Minute)
		}
		if sent := e.Continue(); sent != 2 {
			p.Errorf("Continue returns %d, want 2", sent)
		}
		p.ok(errors.Join(frames.Send(e, 0, "g"), e.Finish(frames.Ending{Verb: frames.Done}, nil)))
		if got := must(io.ReadAll(p.caller.Reader())); string(got) != "abcdefg" {
			p.Errorf("the caller read %q", got)
		}
	})
}

func TestAVanishedHandlerBreaksALiveTunnel(t *testing.T) {
	t.Parallel()
	withPair(t, frames.Config{}, func(p *pair) {
		p.to.vanish()
		p.ends(p.caller, handlerTime, event.CodeBroken, "handler is gone")
		p.to.down.Store(false)
		p.ends(p.handler, 0, event.CodeStaleToken, "")
		if p.newClient(0).accept(time.Minute) != nil {
			p.Errorf("the opening event came again")
		}
	})
}

func TestALiveTunnelBeginsAgainUnlessItWasAnswered(t *testing.T) {
	t.Parallel()
	input := bytes.Repeat([]byte("0123456789"), 200_000)
	withPair(t, frames.Config{Input: bytes.NewReader(input)}, func(p *pair) {
		must(io.CopyN(io.Discard, p.handler.Reader(), 500_000))
		p.to.vanish()
		second := p.newClient(0)
		e := second.accept(time.Minute)
		if got := must(io.ReadAll(e.Reader())); !bytes.Equal(got, input) {
			p.Errorf("the next attempt read %d other bytes", len(got))
		}
		p.passes(e, p.caller, "half an answer")
		second.vanish()
		p.ends(p.caller, handlerTime, event.CodeBroken, "in the middle")
		if time.Sleep(time.Second); p.row(p.id).State != stateEnded {
			p.Errorf("the tunnel is still %s", p.row(p.id).State)
		}
	})
}

func TestAVanishedCaller(t *testing.T) {
	bothKinds(t, func(p *pair) {
		if p.from.vanish(); !p.caller.Kept() {
			p.ends(p.handler, callerTime, event.CodeBroken, "caller was gone")
			return
		}
		time.Sleep(2 * callerTime)
		p.ok(errors.Join(frames.Send(p.handler, 0, "a"), frames.Send(p.handler, 0, "b"), p.handler.Finish(frames.Ending{Verb: frames.Done}, nil)))
		e, _ := p.newClient(0).open("key", frames.Config{Kept: true, After: 1})
		if got := must(io.ReadAll(e.Reader())); string(got) != "b" {
			p.Errorf("the next caller read %q", got)
		}
	})
}

// fill sends until the window is full, and returns how many bytes that took.
func (c *cluster) fill(e *frames.End) (sent *int) {
	sent = new(int)
	c.running.Go(func() {
		for chunk := make([]byte, 64<<10); e.Send(frames.Frame{Data: chunk}) == nil; {
			*sent += len(chunk)
		}
	})
	time.Sleep(time.Second)
	synctest.Wait()
	return sent
}

func TestBothDirectionsFull(t *testing.T) {
	t.Parallel()
	withPair(t, frames.Config{}, func(p *pair) {
		in, out := p.fill(p.caller), p.fill(p.handler)
		if *in > frames.MaxWindow || *out > frames.MaxWindow {
			p.Errorf("%d and %d bytes are on their way", *in, *out)
		}
		must(io.CopyN(io.Discard, p.caller.Reader(), 3*frames.MaxWindow))
		must(io.CopyN(io.Discard, p.handler.Reader(), 3*frames.MaxWindow))
		for range 4 { // a slow reader keeps the tunnel
			time.Sleep(frames.StallTime - time.Second)
			must(p.caller.Next())
			must(p.handler.Next())
		}
		p.ends(p.handler, frames.StallTime, event.CodeBroken, "took no data")
	})
}

// The handler's process reads nothing, and gets more than its queue holds.
func TestAClientThatDoesNotReadDelaysNobody(t *testing.T) {
	// Not parallel: the windows of a process share a budget.
	withPair(t, frames.Config{}, func(p *pair) {
		const tunnels = maxQueued/frames.MaxWindow + 4
		slow, data := p.newClient(2), bytes.Repeat([]byte("0123456789abcdef"), frames.MaxWindow/16)
		var callers, handlers []*frames.End
		for i := range tunnels {
			e, _ := p.from.open(fmt.Sprint(i), frames.Config{})
			callers, handlers = append(callers, e), append(handlers, slow.accept(time.Minute))
		}
		time.Sleep(time.Second)
		slow.deaf.Store(true)
		for _, e := range callers {
			must(e.Writer().Write(data))
			p.ok(e.CloseSend())
		}
		time.Sleep(time.Second)
		began := time.Now()
		p.passes(p.caller, p.handler, "past the slow client")
		if s := p.nodes[2].tunnels.Stats(); s.DroppedPackets == 0 || s.QueuedBytes > maxQueued+frames.MaxData || time.Since(began) > 10*latency {
			p.Errorf("another tunnel took %v, and the node has %+v", time.Since(began), s)
		}
		slow.deaf.Store(false)
		for i, e := range handlers {
			var got bytes.Buffer
			if got.Grow(len(data) + bytes.MinRead); must(io.Copy(&got, e.Reader())) == 0 || !bytes.Equal(got.Bytes(), data) {
				p.Errorf("tunnel %d brought %d other bytes", i, got.Len())
			}
		}
	})
}

func TestWritesThatAreRefused(t *testing.T) {
	t.Parallel()
	withPair(t, frames.Config{Kept: true}, func(p *pair) {
		row := p.row(p.id)
		ticket := []byte(row.sides[handler].ticket)
		for name, test := range map[string]struct {
			frames.Write
			want event.Code
		}{
			"a gap":               {frames.Write{Frames: []frames.Frame{{Number: 2}}}, event.CodeInvalid},
			"after the close":     {frames.Write{Frames: []frames.Frame{{Number: 1, Kind: frames.KindClose}, {Number: 2}}}, event.CodeInvalid},
			"a mark beyond":       {frames.Write{Mark: frames.Mark{Read: 1}}, event.CodeInvalid},
			"a problem of text":   {frames.Write{Ending: frames.Ending{Verb: frames.Problem, Reason: "no"}}, event.CodeInvalid},
			"a large message":     {frames.Write{Frames: []frames.Frame{{Number: 1, Data: make([]byte, frames.MaxData+1)}}}, event.CodeTooLarge},
			"the caller's ticket": {frames.Write{Ticket: []byte(row.sides[caller].ticket)}, event.CodeStaleToken},
		} {
			w := test.Write
			if w.Tunnel, w.Handler, w.Batch = p.id, true, 1; w.Ticket == nil {
				w.Ticket = ticket
			}
			if err := p.submit(ops.WriteTunnel, w.Encode()); event.CodeOf(err) != test.want || p.row(p.id).changes != row.changes {
				p.Errorf("%s: %v, want %s and no change", name, err, test.want)
			}
		}
		full := frames.Direction{Cost: frames.MaxKept - 64}
		if full.Fits(&frames.Frame{}) != nil || event.CodeOf(full.Fits(&frames.Frame{Data: make([]byte, 65)})) != event.CodeQuotaExceeded {
			p.Errorf("a direction does not end at %d bytes", frames.MaxKept)
		}
	})
}

func FuzzOperations(f *testing.F) {
	f.Add((&frames.Write{Tunnel: 1, Frames: []frames.Frame{{Number: 1, Data: []byte("a")}}}).Encode())
	f.Add((&Tunnel{ID: 1, Type: "t", Kept: true}).encode())
	table := timers.New()
	machine := New(table, router.New(table, nil), nil).StateMachine()
	f.Fuzz(func(t *testing.T, b []byte) {
		for op := uint32(ops.OpenTunnel); op <= ops.LoseTunnelEnd; op++ {
			if machine.Check(op, b) == nil {
				must(machine.Rights(nil, op, b))
			}
		}
		if row, err := parseTunnel(b); err == nil && *must(parseTunnel(row.encode())) != *row {
			t.Errorf("%+v does not survive its row", row)
		}
	})
}
