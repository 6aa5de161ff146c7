package push

import (
	"errors"
	"io"
	"io/fs"
	"net/http"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/cehttp"
)

func answers(status int, body string, headers ...string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		for pair := range slices.Chunk(headers, 2) {
			w.Header().Set(pair[0], pair[1])
		}
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body)
	}
}

// raw answers with bytes that need not be HTTP, and closes the connection.
func raw(text string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		conn, _, _ := http.NewResponseController(w).Hijack()
		_, _ = io.WriteString(conn, text)
		_ = conn.Close()
	}
}

func after(wait time.Duration) http.HandlerFunc {
	return func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		select {
		case <-time.After(wait):
		case <-r.Context().Done():
		}
	}
}

func TestBadAnswersAreFailedAttempts(t *testing.T) {
	t.Parallel()
	for reason, receiver := range map[string]http.HandlerFunc{
		`500 Internal Server Error: "no such customer"`: answers(500, "no such\r\n customer\n"),
		"502 Bad Gateway":                       answers(502, ""),
		"404 Not Found":                         answers(404, strings.Repeat("\xff", 1<<20)),
		"redirects are not followed":            answers(307, "", "Location", "http://elsewhere.test/"),
		"larger than 4MiB":                      answers(200, strings.Repeat("x", 10_000_000)),
		"within the ack_wait of 30s":            after(time.Minute),
		"malformed HTTP":                        raw("\x00\x01garbage\r\n\r\n"),
		"no valid answer: EOF":                  raw(""),
		"no valid answer: unexpected EOF":       raw("HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\ncut"),
		"answered 101":                          raw("HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: x\r\n\r\n"),
		"the answer of billing.test: event 1":   answers(200, "garbage", "Content-Type", cehttp.MediaEvent),
		"must be a JSON array":                  answers(200, "{}", "Content-Type", cehttp.MediaBatch),
		"a batch may have at most 999 events":   answers(200, "[0"+strings.Repeat(",0", 999)+"]", "Content-Type", cehttp.MediaBatch),
		`"application/cloudevents+avro": only`:  answers(200, "x", "Content-Type", "application/cloudevents+avro"),
		"the answer of billing.test: invalid: ": answers(200, "", "Ce-Specversion", "1.0"),
	} {
		t.Run(reason, func(t *testing.T) {
			t.Parallel()
			inBubble(t, Config{}, receiver, func(h *harness) {
				h.send(order)
				time.Sleep(2 * time.Minute)
				if got := h.want(0, 1)[0].Reason; !strings.Contains(got, reason) || strings.Contains(got, "t0ps3cret") || len(got) > 1000 {
					h.Errorf("the reason is %q", got)
				}
				if s := h.member.Status(); len(h.dialled) != 1 || s.Failed != 1 || s.Trouble != "" {
					h.Errorf("dialled %v, status %+v", h.dialled, s)
				}
			})
		})
	}
}

func TestAnyOtherSuccessAcknowledgesWithoutEffects(t *testing.T) {
	t.Parallel()
	for _, receiver := range []http.HandlerFunc{
		answers(204, ""), answers(202, `{"id":"1"}`, "Content-Type", "application/json"), answers(200, "", "Content-Type", cehttp.MediaEvent),
		answers(200, "[]", "Content-Type", cehttp.MediaBatch), answers(200, strings.Repeat("x", 4<<20)), after(29 * time.Second),
		answers(200, "thanks", "ce-id", "o-1"),
	} {
		inBubble(t, Config{}, receiver, func(h *harness) {
			h.send(order)
			time.Sleep(time.Minute)
			if e := h.want(1, 0)[0].Effects; e.Appends != nil || e.Response != nil {
				h.Errorf("effects %+v", e)
			}
		})
	}
}

func TestEventsInAnAnswerAreEffectsOrTheResponse(t *testing.T) {
	t.Parallel()
	const bill = `{"specversion":"1.0","id":"b","source":"/billing","type":"billed","edristream":"bills/1","data":7}`
	request := order
	request.Extensions = map[string]event.Value{event.AttrKind: event.String(event.KindRequest), event.AttrCorrelation: event.String("c")}
	for count, receivers := range map[int][]http.HandlerFunc{
		1: {answers(200, bill, "Content-Type", "Application/CloudEvents+JSON; charset=utf-8"),
			answers(201, "7", "Content-Type", "application/json", "ce-specversion", "1.0", "ce-id", "b", "ce-source", "/billing", "ce-type", "billed", "ce-edristream", "bills/1"),
			answers(200, "7", "Content-Type", "application/json", "ce-id", "b", "ce-source", "/billing", "ce-type", "billed", "ce-edristream", "bills/1")},
		2: {answers(200, "["+bill+","+bill+"]", "Content-Type", cehttp.MediaBatch)},
	} {
		for _, receiver := range receivers {
			inBubble(t, Config{}, receiver, func(h *harness) {
				h.send(order)
				h.send(request)
				all := h.want(2, 0)
				plain, asked := all[0].Effects, all[1].Effects
				if len(plain.Appends) != count || plain.Response != nil || len(asked.Appends) != count-1 || asked.Response == nil {
					h.Fatalf("effects %+v and %+v", plain, asked)
				}
				a, r := plain.Appends[0], asked.Response.Extensions
				if a.Stream != "bills/1" || a.Expected != event.ExpectAny || string(a.Event.Data) != "7" || a.Event.Extensions[event.AttrCausation].String() != "o-1" ||
					r[event.AttrKind].String() != event.KindResponse || r[event.AttrCorrelation].String() != "c" {
					h.Errorf("append %+v, response %+v", a, r)
				}
			})
		}
	}
}

func TestAnOutageOfAnHourCostsNoAttemptAndHasOneProbeAtATime(t *testing.T) {
	t.Parallel()
	for _, status := range []int{http.StatusServiceUnavailable, http.StatusTooManyRequests, 0} { // 0: no connection
		var down atomic.Bool
		var now, most atomic.Int32
		inBubble(t, Config{}, func(w http.ResponseWriter, r *http.Request) {
			if n := now.Add(1); n > most.Load() {
				most.Store(n)
			}
			defer now.Add(-1)
			if after(100*time.Millisecond)(w, r); down.Load() {
				w.WriteHeader(status)
			}
		}, func(h *harness) {
			down.Store(true)
			h.change(func() { h.unplugged = status == 0 })
			h.send(orders(200)...)
			time.Sleep(500 * time.Millisecond)
			first := h.member.Status()
			if first.Trouble == "" || first.Alarm {
				h.Errorf("%d: at first the status is %+v, want a trouble without an alarm", status, first)
			}
			most.Store(0)
			time.Sleep(time.Hour)
			h.want(0, 0)
			s := h.member.Status()
			if probes := s.Returned - first.Returned; !s.Alarm || strings.Contains(s.Trouble, "t0ps3cret") || probes < 115 || probes > 125 || most.Load() > 1 {
				h.Errorf("%d: after an hour: %d probes, %d at a time, status %+v", status, probes, most.Load(), s)
			}
			down.Store(false)
			h.change(func() { h.unplugged = false })
			time.Sleep(longestWait + 2*time.Second)
			if h.want(200, 0); h.member.Status().Trouble != "" || most.Load() < 2 {
				h.Errorf("%d: afterwards: %d at a time, status %+v", status, most.Load(), h.member.Status())
			}
		})
	}
}

func TestEventsThatAlwaysGet503DoNotStopTheOthers(t *testing.T) {
	t.Parallel()
	bad := order
	bad.Type = "bad"
	for _, count := range []int{1, 5} {
		inBubble(t, Config{}, func(w http.ResponseWriter, r *http.Request) {
			if body, _ := io.ReadAll(r.Body); strings.Contains(string(body), `"bad"`) {
				w.WriteHeader(http.StatusServiceUnavailable)
			}
		}, func(h *harness) {
			h.send(slices.Repeat([]event.Event{bad}, count)...)
			time.Sleep(5 * time.Minute)
			h.send(order)
			if count == 1 {
				time.Sleep(longestWait + time.Second) // the next probe takes it
			} else {
				time.Sleep(time.Hour) // each of 120 probes takes it with a chance of 1 in 5
			}
			h.want(1, 0)
		})
	}
}

func TestARequestThatCannotBeWrittenIsNoOutage(t *testing.T) {
	t.Parallel()
	inBubble(t, Config{Subscription: event.Subscription{Target: &event.Target{Binary: true}}}, answers(200, ""), func(h *harness) {
		bad := order
		bad.DataContentType = "text/plain; a=\"\x7f\""
		h.send(bad, order)
		time.Sleep(time.Second)
		h.want(1, 1)
	})
}

// Not parallel: it counts the allocations of the whole process.
func TestAnswersThatAreOfNoUseTakeLittleMemory(t *testing.T) {
	body := []byte("[0" + strings.Repeat(",0", 2<<20-2) + "]")
	for media, most := range map[string]uint64{"text/html": maxAnswerBytes / 2, cehttp.MediaBatch: 12 * maxAnswerBytes} {
		inBubble(t, Config{}, func(w http.ResponseWriter, r *http.Request) {
			_, _ = io.Copy(io.Discard, r.Body)
			w.Header().Set("Content-Type", media)
			_, _ = w.Write(body)
		}, func(h *harness) {
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			h.send(order)
			runtime.ReadMemStats(&after)
			if got, s := after.TotalAlloc-before.TotalAlloc, h.member.Status(); got > most || s.Succeeded+s.Failed != 1 {
				h.Errorf("%s: allocated %d bytes, want at most %d; status %+v", media, got, most, s)
			}
		})
	}
}

func TestRetryAfterIsKept(t *testing.T) {
	t.Parallel()
	const date = "Mon, 02 Jan 2006 15:00:00 GMT" // the receiver's clock is wrong
	for text, want := range map[string]time.Duration{
		"600": 10 * time.Minute, "1.5": 1500 * time.Millisecond, "Mon, 02 Jan 2006 15:05:00 GMT": 5 * time.Minute,
		"99999999999999999999": 24 * time.Hour, "0": time.Second, "-5": time.Second, "soon": time.Second, "NaN": time.Second,
	} {
		var mu sync.Mutex
		var times []time.Time
		inBubble(t, Config{}, func(w http.ResponseWriter, r *http.Request) {
			mu.Lock()
			defer mu.Unlock()
			if times = append(times, time.Now()); len(times) == 1 {
				answers(429, "", "Retry-After", text, "Date", date)(w, r)
			}
		}, func(h *harness) {
			h.send(order)
			time.Sleep(48 * time.Hour)
			h.want(1, 0)
			if got := times[1].Sub(times[0]); got != want+othersFirst {
				h.Errorf("Retry-After %s: waited %v, want %v", text, got, want+othersFirst)
			}
		})
	}
}

func TestTheTroubleEndsWhenOtherNodesHaveTakenTheEvents(t *testing.T) {
	t.Parallel()
	inBubble(t, Config{}, answers(503, "", "Retry-After", "120"), func(h *harness) {
		h.send(order)
		if s := h.member.Status(); !s.Alarm {
			h.Errorf("status %+v, want an alarm", s)
		}
		<-h.ready
		time.Sleep(3 * time.Minute)
		if s := h.member.Status(); s.Alarm || s.Trouble != "" {
			h.Errorf("status %+v, want no trouble", s)
		}
	})
}

func TestGoneEndsTheMemberAndCostsNoAttempt(t *testing.T) {
	t.Parallel()
	inBubble(t, Config{}, answers(410, ""), func(h *harness) {
		h.send(orders(3)...)
		if err := <-h.ended; !errors.Is(err, ErrGone) || len(h.ready) != 3 {
			h.Errorf("got %v with %d events left", err, len(h.ready))
		}
	})
}

func TestAnEndingMemberHandsSlowRequestsBack(t *testing.T) {
	t.Parallel()
	inBubble(t, Config{}, after(20*time.Second), func(h *harness) {
		h.send(order)
		began := time.Now()
		h.stop()
		if err := <-h.ended; err != nil || time.Since(began) != cutAfter || len(h.ready) != 1 {
			h.Errorf("got %v after %v with %d events left", err, time.Since(began), len(h.ready))
		}
	})
}

func TestNothingLeavesWithoutTheSecretOrTheRight(t *testing.T) {
	t.Parallel()
	var secret, signature atomic.Value
	var denied atomic.Bool
	secret.Store("")
	inBubble(t, Config{
		Subscription: event.Subscription{Target: &event.Target{Secret: "key"}},
		Secret: func() (string, error) {
			if text := secret.Load().(string); text != "" {
				return text, nil
			}
			return "", fs.ErrNotExist
		},
		Permit: func() error {
			if denied.Load() {
				return errors.New("lacks the right")
			}
			return nil
		},
	}, func(_ http.ResponseWriter, r *http.Request) { signature.Store(r.Header.Get("Webhook-Signature")) }, func(h *harness) {
		waits := func(acks int, why string) {
			h.Helper()
			time.Sleep(time.Minute)
			h.want(acks, 0)
			if s := h.member.Status(); !strings.Contains(s.Trouble, why) || s.Alarm != (why != "") || strings.Contains(s.Trouble, "pass word") {
				h.Errorf("status %+v, want %q", s, why)
			}
		}
		h.send(order)
		waits(0, "does not exist")
		secret.Store("pass word!")
		waits(0, "a key in base64")
		if len(h.dialled) > 0 {
			h.Errorf("dialled %v", h.dialled)
		}
		secret.Store("whsec_b2xk\r\nbmV3IQ==")
		waits(1, "")
		if got := signature.Load().(string); strings.Count(got, "v1,") != 2 {
			h.Errorf("signature %q, want one for each key", got)
		}
		denied.Store(true)
		h.send(order)
		waits(1, "lacks the right")
		denied.Store(false)
		waits(2, "")
	})
}

func TestBothModesCarryTheSameEventAndItsEffectID(t *testing.T) {
	t.Parallel()
	sent := order
	sent.Subject, sent.Extensions = `Köln "50 %"`, map[string]event.Value{"region": event.String("eu west")}
	for _, binary := range []bool{false, true} {
		inBubble(t, Config{Subscription: event.Subscription{Target: &event.Target{Binary: binary}}}, func(_ http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			got, err := eventsOf(r.Header, body)
			if err != nil || len(got) != 1 || string(got[0].Event.AppendJSON(nil)) != string(sent.AppendJSON(nil)) || got[0].Stream != "orders" {
				t.Errorf("binary %v: got %+v, %v", binary, got, err)
			}
			if r.Method != http.MethodPost || r.Header.Get("webhook-id") != "bills/7/1" || r.Header.Get("Idempotency-Key") != "bills/7/1" ||
				(r.Header.Get("Content-Type") == cehttp.MediaEvent) == binary || r.Header.Get("webhook-signature") != "" {
				t.Errorf("binary %v: %s with %v", binary, r.Method, r.Header)
			}
		}, func(h *harness) {
			h.send(sent)
			h.want(1, 0)
		})
	}
}
