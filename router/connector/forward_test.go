package connector

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/forward"
	"github.com/edri-io/edri/managers"
)

// scriptedCalls fails each call with the next code of its list; the last code repeats. It logs the calls.
type scriptedCalls struct {
	claims, forwards, withdrawals []event.Code
	claimTakes                    []time.Duration
	deadline                      time.Time
	log                           []string
}

func (s *scriptedCalls) next(what string, codes *[]event.Code) error {
	s.log = append(s.log, what)
	if len(*codes) == 0 {
		return nil
	}
	code := (*codes)[0]
	if len(*codes) > 1 {
		*codes = (*codes)[1:]
	}
	if code == "" {
		return nil
	}
	return event.Errorf(code, "scripted")
}

func (s *scriptedCalls) Subscribe(context.Context, event.Subscription, bool) error { return nil }

func (s *scriptedCalls) Claim(_ context.Context, _ string, _ event.Position, _ event.Epoch, decline bool) (time.Duration, error) {
	left := time.Until(s.deadline)
	if len(s.claimTakes) > 0 {
		time.Sleep(s.claimTakes[0])
		s.claimTakes = s.claimTakes[1:]
	}
	return left, s.next(map[bool]string{false: "claim", true: "decline"}[decline], &s.claims)
}

func (s *scriptedCalls) ClaimCall(ctx context.Context, name string, p event.Position, cluster event.Epoch) (time.Duration, string, error) {
	left, err := s.Claim(ctx, name, p, cluster, false)
	return left, "", err
}

func (s *scriptedCalls) Forward(ctx context.Context, _ *forward.Request) (event.Recorded, error) {
	deadline, _ := ctx.Deadline()
	return event.Recorded{}, s.next(fmt.Sprint("send ", time.Until(deadline)), &s.forwards)
}

func (s *scriptedCalls) Withdraw(context.Context, *forward.Request) (event.Position, error) {
	return 0, s.next("withdraw", &s.withdrawals)
}

func TestAForwarderFailsARequestOnlyAfterItsWithdrawal(t *testing.T) {
	t.Parallel()
	type codes = []event.Code
	for name, c := range map[string]struct {
		calls scriptedCalls
		away  error
		want  string
		verb  managers.Verb
	}{
		"answered":      {want: "claim, send 1.2s", verb: managers.Ack},
		"response gone": {calls: scriptedCalls{forwards: codes{event.CodeCompacted}}, want: "claim, send 1.2s", verb: managers.Ack},
		"link is down":  {away: errors.New("down"), want: "leave", verb: giveBack.Verb},
		"not its own":   {calls: scriptedCalls{claims: codes{event.CodeExists}}, want: "claim", verb: giveBack.Verb},
		"slow claim":    {calls: scriptedCalls{claimTakes: []time.Duration{time.Second}}, want: "claim, claim, send 200ms", verb: managers.Ack},
		"lost answer":   {calls: scriptedCalls{forwards: codes{event.CodeOutcomeUnknown, ""}}, want: "claim, send 1.2s, send 700ms", verb: managers.Ack},
		"no responder":  {calls: scriptedCalls{forwards: codes{event.CodeNoResponder}}, want: "claim, send 1.2s, withdraw, decline", verb: giveBack.Verb},
		"refused":       {calls: scriptedCalls{forwards: codes{event.CodeTooLarge}}, want: "claim, send 1.2s, withdraw", verb: managers.Park},
		"not withdrawn": {calls: scriptedCalls{forwards: codes{event.CodeDenied}, withdrawals: codes{event.CodeDenied}},
			want: "claim, send 1.2s, withdraw, send 700ms, withdraw, send 200ms, withdraw", verb: giveBack.Verb},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := &c.calls
				s.deadline = time.Now().Add(1200 * time.Millisecond)
				f := &forwarder{
					from: requestSide{id: event.Epoch{1}, Calls: s}, to: requestSide{id: event.Epoch{2}, Calls: s},
					reach: func(context.Context) error { return c.away }, leave: func(error) { s.log = append(s.log, "leave") },
				}
				// The asking side's clock is a day behind.
				got := f.handle(t.Context(), managers.Delivery{Recorded: event.Recorded{Position: 7}, Deadline: s.deadline.Add(-24 * time.Hour)})
				if log := strings.Join(s.log, ", "); log != c.want || got.Verb != c.verb {
					t.Errorf("got %q and verb %d, want %q and %d", log, got.Verb, c.want, c.verb)
				}
				if got.Verb == managers.Nak && !got.InNode.GivesBack() {
					t.Error("the attempt is counted, want the delivery given back")
				}
			})
		})
	}
}

// oneBatch is a source with one empty batch.
type oneBatch struct{}

func (oneBatch) read(_ context.Context, _ event.Position, yield func(*batch) error) error {
	return yield(&batch{})
}

func TestABatchWaitsUntilTheDemandHasSeenTheLastChange(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		d, change := new(wanted), &forward.Change{Done: make(chan struct{}), Stamp: 1}
		close(change.Done)
		d.nextChange.Store(change)
		time.AfterFunc(time.Second, func() { d.nextChange.Store(&forward.Change{}) })
		began := time.Now()
		err := demandedSource{oneBatch{}, d}.read(t.Context(), 0, func(*batch) error { return nil })
		if waited := time.Since(began); err != nil || waited < time.Second {
			t.Errorf("the batch passed after %v: %v", waited, err)
		}
	})
}

func TestADemandKeepsItsTimeAndFollowsTheOtherClock(t *testing.T) {
	t.Parallel()
	hour := int64(time.Hour)
	got := renew([]want{{"a.*", 2 * hour}, {"a.b", hour}, {"gone", 1}}, []string{"a.b", "a.c", "b.*"}, 3*hour)
	if want := []want{{"a.b", hour}, {"a.c", 2 * hour}, {"b.*", 3 * hour}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if near, ahead := adjustForClockSkew(got, time.Millisecond), adjustForClockSkew(got, -time.Hour); !slices.Equal(near, got) || !slices.Equal(ahead, got) {
		t.Errorf("got %v and %v, want %v", near, ahead, got)
	}
	if got, want := adjustForClockSkew(got, 2*time.Hour), []want{{"a.b", 0}, {"a.c", 0}, {"b.*", hour}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestAWiderDemandKeepsTheBacklogOfItsOldTypes(t *testing.T) {
	t.Parallel()
	got := []want{{"a.b", 1}, {"c", 0}}
	for _, since := range []int64{2, 3} {
		got = renew(got, []string{"a.*"}, since)
		if want := []want{{"a.*", 2}, {"a.b", 1}}; !slices.Equal(got, want) {
			t.Errorf("at %d: got %v, want %v", since, got, want)
		}
	}
	if got, want := widen(got, []string{"*"}), []want{{"*", 1}}; !slices.Equal(got, want) {
		t.Errorf("widened: got %v, want %v", got, want)
	}
}
