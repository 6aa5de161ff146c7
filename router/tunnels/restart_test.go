package tunnels

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/frames"
	"github.com/edri-io/edri/schema"
)

func withKeptPair(t *testing.T, test func(*pair)) { withPair(t, frames.Config{Kept: true}, test) }

// retry fails the handler's attempt, and begins the next.
func (p *pair) retry() {
	p.Helper()
	p.ok(p.handler.Finish(frames.Ending{Verb: frames.Fail}, nil))
	p.handler = p.to.accept(time.Minute)
}

func (p *pair) says(words string) {
	p.Helper()
	for word := range strings.FieldsSeq(words) {
		p.ok(frames.Send(p.handler, 0, word))
	}
}

// hears ends the tunnel well, and checks the caller's messages. A restart of two messages is "-2".
func (p *pair) hears(want string) {
	p.Helper()
	p.ok(p.handler.Finish(frames.Ending{Verb: frames.Done}, nil))
	var got []string
	p.caller.OnRestart(func(count int) { got = append(got, fmt.Sprint(-count)) })
	for word, err := range frames.Receive[string](p.caller) {
		p.ok(err)
		got = append(got, word)
	}
	if strings.Join(got, " ") != want {
		p.Errorf("the caller got %q, want %q", got, want)
	}
}

func texts(words string) (list []frames.Frame) {
	for word := range strings.FieldsSeq(words) {
		list = append(list, must(frames.Encode(word)))
	}
	return list
}

func TestARetryIsComparedWithTheEarlierReplies(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		retry func(*pair)
		want  string
	}{
		"the same":            {func(p *pair) { p.says("a b c") }, "a b c"},
		"another word":        {func(p *pair) { p.says("a x c") }, "a b -2 a x c"},
		"a shorter end":       {func(p *pair) { p.says("a") }, "a b -2 a"},
		"a shorter commit":    {func(p *pair) { p.says("a"); p.ok(p.handler.Commit(0, nil, nil)); p.says("b") }, "a b -2 a b"},
		"a shorter output":    {func(p *pair) { p.says("a"); p.ok(p.handler.CloseSend()) }, "a b -2 a"},
		"the same, committed": {func(p *pair) { p.says("a"); p.ok(p.handler.Commit(0, nil, texts("b c"))) }, "a b c"},
		"another, committed":  {func(p *pair) { p.says("a"); p.ok(p.handler.Commit(0, nil, texts("c"))) }, "a b -2 a c"},
		"another kind":        {func(p *pair) { p.ok(frames.Send(p.handler, 0, []byte("a"))) }, "a b -2 a"},
		"continued":           {func(p *pair) { p.handler.Continue(); p.says("x") }, "a b x"},
		"twice":               {func(p *pair) { p.says("x"); p.retry(); p.says("y") }, "a b -2 x -1 y"},
		"then the same":       {func(p *pair) { p.says("x"); p.retry(); p.says("x y") }, "a b -2 x y"},
		"a refused commit": {func(p *pair) {
			if p.handler.Commit(0, func() ([][]byte, error) { return nil, event.Errorf(event.CodeCheckFailed, "no") }, texts("a b")) == nil {
				p.Errorf("the commit is not refused")
			}
			p.says("x")
		}, "a b -2 x"},
	} {
		t.Run(name, func(t *testing.T) {
			withKeptPair(t, func(p *pair) {
				p.says("a b")
				p.retry()
				test.retry(p)
				p.hears(test.want)
			})
		})
	}
}

func TestARestartIsNoProgress(t *testing.T) {
	t.Parallel()
	withKeptPair(t, func(p *pair) {
		p.ok(p.handler.SendFile(schema.File{Name: "a"}))
		p.says("hello")
		p.retry()
		p.says("hi")
		p.retry()
		if p.handler.Resumed() {
			p.Errorf("the attempt is resumed, although nothing is committed")
		}
		p.ok(p.handler.Commit(0, nil, texts("hi")))
		p.retry()
		if !p.handler.Resumed() {
			p.Errorf("the attempt is not resumed after a commit")
		}
		p.hears("hello -1 hi") // this caller does not get the description of the file
	})
}

func TestAClosedAnswerCannotStartAgain(t *testing.T) {
	t.Parallel()
	withKeptPair(t, func(p *pair) {
		p.says("a")
		p.ok(p.handler.CloseSend())
		p.retry()
		if frames.Send(p.handler, 0, "b") == nil || p.handler.Finish(frames.Ending{Verb: frames.Done}, nil) == nil {
			p.Errorf("an attempt with another answer has succeeded")
		}
		p.retry()
		p.says("a")
		p.ok(p.handler.CloseSend())
		p.hears("a")
	})
}

func TestACallerWithoutOnRestartGetsNoMixedAnswer(t *testing.T) {
	t.Parallel()
	withKeptPair(t, func(p *pair) {
		p.says("a")
		p.retry()
		p.says("b")
		p.ok(p.handler.Finish(frames.Ending{Verb: frames.Done}, nil))
		got, err := io.ReadAll(p.caller.Reader())
		if _, again := p.caller.Next(); string(got) != "a" || event.CodeOf(err) != event.CodeBroken || event.CodeOf(again) != event.CodeBroken {
			p.Errorf("the caller read %q and %v, then %v", got, err, again)
		}
	})
}

func TestOnlyAHandlerRestartsAndReadsItsOutput(t *testing.T) {
	t.Parallel()
	withKeptPair(t, func(p *pair) {
		p.says("a")
		must(p.handler.Flush())
		ticket := []byte(p.row(p.id).sides[caller].ticket)
		w := frames.Write{Tunnel: p.id, Ticket: ticket, Batch: 1, Frames: []frames.Frame{{Number: 1, Kind: frames.KindRestart}}}
		if err := p.submit(ops.WriteTunnel, w.Encode()); event.CodeOf(err) != event.CodeInvalid {
			p.Errorf("a caller's restart: %v", err)
		}
		v := p.leading().View()
		defer v.Close()
		if list, err := Output(v, p.id, ticket, 0, func(core.Right) error { return nil }); event.CodeOf(err) != event.CodeStaleToken {
			p.Errorf("the caller's ticket reads %v, %v", list, err)
		}
	})
}

// Each attempt writes a long answer in other pieces, and crashes at a drawn time. That is often within a restart.
func TestAnAnswerOfBytesIsWholeWheneverItsHandlersCrash(t *testing.T) {
	t.Parallel()
	for seed := range uint64(10) {
		withKeptPair(t, func(p *pair) {
			r := rand.New(rand.NewPCG(seed, 0))
			var kept [][]byte
			p.caller.OnRestart(func(count int) { kept = kept[:len(kept)-count] })
			answer := []byte(strings.Repeat("x", 1_300_000))
			for attempt := 1; ; attempt++ {
				e := p.handler
				answer[r.IntN(len(answer))] += byte(r.IntN(2))
				if attempt < 6 {
					time.AfterFunc(time.Duration(r.IntN(25))*latency, func() { e.Stop(errors.New("crashed")) })
				}
				var err error
				for piece := range slices.Chunk(answer, 10_000+r.IntN(90_000)) {
					if err == nil {
						_, err = e.Writer().Write(piece)
					}
				}
				if attempt == 6 {
					p.ok(errors.Join(err, e.Finish(frames.Ending{Verb: frames.Done}, nil)))
					break
				}
				p.handler = p.to.accept(time.Minute)
			}
			for piece, err := range frames.Receive[[]byte](p.caller) {
				p.ok(err)
				kept = append(kept, piece)
			}
			if got := slices.Concat(kept...); !slices.Equal(got, answer) {
				p.Errorf("seed %d: the caller has %d bytes, which are not the last answer", seed, len(got))
			}
		})
	}
}
