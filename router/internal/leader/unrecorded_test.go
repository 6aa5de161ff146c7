package leader

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/router/internal/routerop"
)

// asks sends a request that is not recorded, of a type.
func (s *stage) asks(typ string) (*unrecordedRequest, error) {
	s.Helper()
	e := wireEvent(fmt.Sprint("question ", s.d.unrecorded.last), event.KindRequest)
	e.Type = typ
	body, err := proto.Marshal(&edriv1.SendRequest{Event: e, Timeout: int64(time.Minute)})
	if err != nil {
		s.Fatalf("encode: %v", err)
	}
	o, err := routerop.DecodeSend(body)
	if err != nil {
		s.Fatalf("decode: %v", err)
	}
	s.d.mu.Lock()
	defer s.d.mu.Unlock()
	return s.d.unrecorded.ask("ann", &o)
}

func (s *stage) mustAsk(typ string) *unrecordedRequest {
	s.Helper()
	a, err := s.asks(typ)
	if err != nil {
		s.Fatalf("ask: %v", err)
	}
	return a
}

// answering makes a member that answers requests of type a, with credits.
func (s *stage) answering(name string, credits int) *seat {
	s.Helper()
	c := &seat{stage: s, name: name, held: map[event.Position]*Delivery{}}
	m, err := s.router.Join(Join{Subscription: "s", Name: name, Answers: []string{"a"}, Encode: c.encode})
	if err != nil {
		s.Fatalf("join: %v", err)
	}
	c.m = m
	c.credits(credits)
	return c
}

// has checks which requests came since the last call, by their order in the test and their attempts.
func (c *seat) has(first event.Position, want string) {
	c.Helper()
	for i, text := range c.got {
		var p event.Position
		var attempt int
		n, _ := fmt.Sscanf(text, "%d#%d", &p, &attempt)
		if c.got[i] = fmt.Sprint(p); p >= first {
			c.got[i] = fmt.Sprint("?", p-first)
		}
		if n == 2 {
			c.got[i] += fmt.Sprint("#", attempt)
		}
	}
	c.gets(want)
}

// answer settles a request and returns the code of its error.
func (c *seat) answer(a *unrecordedRequest, verb edriv1.Settle_Verb, response string) string {
	c.Helper()
	settle := c.settlement(a.record.Position, verb)
	settle.Reason = "busy"
	body, err := proto.Marshal(settle)
	if err != nil {
		c.Fatalf("encode: %v", err)
	}
	var encoded []byte
	if response != "" {
		encoded = []byte(response)
	}
	if refused := c.m.Answer(body, encoded); refused != nil {
		return string(refused.Code)
	}
	return ""
}

// says returns the response that who asked has got, "" if there is none.
func (a *unrecordedRequest) says() string {
	select {
	case r := <-a.done:
		if r.err != nil {
			return string(event.CodeOf(r.err))
		}
		return string(r.Event)
	default:
		return ""
	}
}

func TestRequestsWaitForACreditInTheirOrder(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	s.subscribe("s", leasing())
	one, two := s.answering("one", 1), s.answering("two", 0)
	first := s.mustAsk("a")
	from := first.record.Position
	second, third := s.mustAsk("a"), s.mustAsk("a")
	s.run()
	one.has(from, "?0")
	two.credits(1)
	s.run()
	two.has(from, "?1")
	if code := one.answer(first, edriv1.Settle_ACK, "yes"); code != "" || first.says() != "yes" {
		t.Errorf("the first answer: %s", code)
	}
	if code := one.answer(first, edriv1.Settle_ACK, "no"); code != "stale_token" || first.says() != "" {
		t.Errorf("a second answer: %s", code)
	}
	one.credits(1)
	s.run()
	one.has(from, "?2")
	two.answer(second, edriv1.Settle_NAK, "")
	s.run()
	two.credits(1)
	s.run()
	two.has(from, "?1#2")
	two.answer(second, edriv1.Settle_ACK, "two")
	one.answer(third, edriv1.Settle_ACK, "three")
	if got := second.says() + third.says(); got != "twothree" {
		t.Errorf("got %q", got)
	}
	if len(s.d.unrecorded.open)+len(s.d.unrecorded.waiting) > 0 {
		t.Errorf("left: %+v", s.d.unrecorded)
	}
}

func TestARequestIsGivenUpAfterThreeMembers(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	s.subscribe("s", leasing())
	one := s.answering("one", 1)
	a := s.mustAsk("a")
	s.wait(6 * time.Second)
	one.m.Extend([]Held{{a.record.Position, one.held[a.record.Position].Token}})
	s.wait(6 * time.Second)
	two := s.answering("two", 1)
	s.wait(4 * time.Second) // one is silent for ack_wait
	two.has(a.record.Position, "?0#2")
	one.loses(fmt.Sprint(a.record.Position))
	if code := one.answer(a, edriv1.Settle_ACK, "late"); code != "stale_token" {
		t.Errorf("a late answer: %s", code)
	}
	two.m.Leave(false)
	three := s.answering("three", 1)
	s.run()
	three.has(a.record.Position, "?0#3")
	three.m.Leave(false)
	got := a.says()
	if !strings.Contains(got, event.ProblemGivenUp) || !strings.Contains(got, "attempt 3: its member is gone") {
		t.Errorf("got %q", got)
	}
}

func TestWhereNobodyAnswersRequestsAreRefused(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	s.subscribe("s", leasing())
	early := s.mustAsk("a") // members of a new leader come soon
	s.wait(returnTime + leaseTick)
	if got := early.says(); got != "no_responder" {
		t.Errorf("got %q", got)
	}
	s.join("s", "deaf", 1)
	if _, err := s.asks("a"); event.CodeOf(err) != event.CodeNoResponder {
		t.Errorf("a member that does not answer: %v", err)
	}
	one := s.answering("one", 0)
	var last *unrecordedRequest
	for range maxWaiting {
		last = s.mustAsk("a")
	}
	if _, err := s.asks("a"); event.CodeOf(err) != event.CodeOverloaded {
		t.Errorf("one too many: %v", err)
	}
	if _, err := s.asks("b"); event.CodeOf(err) != event.CodeNoResponder {
		t.Errorf("another type: %v", err)
	}
	one.m.Leave(true)
	s.wait(returnTime / 2)
	if got := last.says(); got != "" {
		t.Errorf("while the member may come back: %q", got)
	}
	s.elect()
	if got := last.says(); got != "unavailable" {
		t.Errorf("after the leader changed: %q", got)
	}
}

// With one credit at a time, neither events nor requests wait for the end of the others.
func TestRequestsAndEventsTakeTurns(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	s.subscribe("s", leasing())
	m := s.answering("m", 0)
	s.append("a", "a", "a", "a", "a", "a", "a", "a")
	for range 8 {
		s.mustAsk("a")
	}
	s.run()
	events, requests := 0, 0
	for range 8 {
		m.credits(1)
		s.run()
	}
	for _, p := range m.events {
		if p < event.FirstUnrecorded {
			events++
		} else {
			requests++
		}
	}
	if events < 2 || requests < 2 || events+requests != 8 {
		t.Errorf("%d events and %d requests came for 8 credits", events, requests)
	}
}
