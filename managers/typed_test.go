package managers_test

import (
	"context"
	"errors"
	"math"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/managers/managerstest"
	"github.com/edri-io/edri/schema"
)

type receipt struct {
	Total float64 `json:"total"`
}

const (
	orderPlaced = schema.Notification[order]("order.placed")
	orderCopied = schema.Notification[order]("order.copied")
	orderSeen   = schema.Notification[struct{}]("order.seen")
	placeOrder  = schema.Request[order, receipt]("order.place")
)

func TestATypedHandlerGetsItsEvents(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := handled(t, func(m *managers.Manager) {
			managers.HandleEvent(m, orderPlaced, func(_ context.Context, o order) (e managers.Effects, err error) {
				managers.EmitEvent(&e, "copies", orderCopied, order{o.Total + 1})
				managers.EmitEvent(&e, "copies", orderSeen, struct{}{})
				return e, nil
			})
		}, placed("1", `{"total":7}`), placed("2", `{"total":"seven"}`), typed("order.other"))
		copies, err := c.Read(t.Context(), "copies")
		if err != nil || len(copies) < 2 || string(copies[0].Data) != `{"total":8}` || copies[1].Type != "order.seen" || copies[1].Data != nil {
			t.Fatalf("got %+v, %v", copies, err)
		}
		dead, err := c.Dead(t.Context(), "billing")
		if err != nil || len(dead) != 1 || dead[0].Position != 2 || len(dead[0].Reasons) != 1 {
			t.Fatalf("dead letters %+v, %v, want event 2 after one attempt", dead, err)
		}
		for _, part := range []string{`"order.placed"`, "managers_test.order", "total"} {
			if !strings.Contains(dead[0].Reasons[0], part) {
				t.Errorf("reason %q does not name %s", dead[0].Reasons[0], part)
			}
		}
	})
}

// answered has a request handled by h, and returns the response and the cluster.
func answered(t *testing.T, data string, h func(context.Context, order) (receipt, error)) (event.Event, *managerstest.Cluster) {
	t.Helper()
	cluster := managerstest.NewCluster()
	m := newManager(t, managers.Config{})
	managers.HandleRequest(m, placeOrder, h)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	ended := make(chan error, 1)
	go func() { ended <- m.Run(ctx, cluster) }()
	synctest.Wait()
	request := placed("1", data)
	request.Type = string(placeOrder)
	response, err := cluster.Call(ctx, request)
	if err != nil {
		t.Error(err)
	}
	cancel()
	if err := <-ended; err != nil {
		t.Error(err)
	}
	return response, cluster
}

func TestATypedRequestIsAnsweredWithItsEffects(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		response, c := answered(t, `{"total":7}`, func(ctx context.Context, o order) (receipt, error) {
			managers.EmitEvent(managers.EffectsFrom(ctx), "orders", orderPlaced, o)
			if managers.DeliveryFrom(ctx).Attempt == 1 {
				return receipt{}, errors.New("busy") // without its event
			}
			return receipt{7.5}, nil
		})
		got, err := placeOrder.Response(response)
		if err != nil || got.Total != 7.5 || response.Type != "order.place.response" {
			t.Errorf("got %+v, %v", response, err)
		}
		if orders, err := c.Read(t.Context(), "orders"); err != nil || len(orders) != 1 || string(orders[0].Data) != `{"total":7}` {
			t.Errorf("orders %+v, %v", orders, err)
		}
	})
}

func TestATypedRequestIsAnsweredWithAProblem(t *testing.T) {
	t.Parallel()
	soldOut := &managers.Problem{Type: "/sold-out", Title: "Sold out", Status: 410}
	for name, test := range map[string]struct {
		data string
		err  error
		want string
		dead int
	}{
		"problem":       {`{}`, errors.Join(errors.New("look"), soldOut), `{"type":"/sold-out","title":"Sold out","status":410}`, 0},
		"rejected":      {`{}`, managers.Reject(soldOut), event.ProblemGivenUp, 1},
		"set by itself": {`{}`, nil, `{"status":409,"title":"Too late"}`, 0},
		"other data":    {`[]`, nil, `decode data of \"order.place\" into managers_test.order`, 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				response, c := answered(t, test.data, func(ctx context.Context, _ order) (receipt, error) {
					e := managers.EffectsFrom(ctx)
					e.RespondProblem(409, "Too late", "")
					if test.err != nil {
						e.Emit("orders", "order.placed", nil)
					}
					return receipt{}, test.err
				})
				if !event.IsProblemType(response.DataContentType) || !strings.Contains(string(response.Data), test.want) {
					t.Errorf("response %s of type %s, want %s", response.Data, response.DataContentType, test.want)
				}
				if dead, err := c.Dead(t.Context(), "billing"); err != nil || len(dead) != test.dead {
					t.Errorf("dead letters %+v, %v, want %d", dead, err, test.dead)
				}
				if orders, _ := c.Read(t.Context(), "orders"); len(orders) > 0 {
					t.Errorf("there are effects beside the problem: %+v", orders)
				}
			})
		})
	}
}

// An event of the request's type that is no request has nobody who waits for the answer.
func TestAnEventThatIsNoRequestIsGivenUp(t *testing.T) {
	t.Parallel()
	m := newManager(t, managers.Config{})
	managers.HandleRequest(m, placeOrder, func(context.Context, order) (receipt, error) {
		t.Error("the handler was called")
		return receipt{}, nil
	})
	e := placed("1", `{}`)
	e.Type = string(placeOrder)
	s := runOn(t, m).consumer.Handle(t.Context(), managers.Delivery{Recorded: event.Recorded{Event: e}})
	if s.Verb != managers.Park || !strings.Contains(s.Reason, "is no request") {
		t.Errorf("got %+v", s)
	}
}

func TestTypedDataThatHasNoJSONIsAnError(t *testing.T) {
	t.Parallel()
	d := asked()
	d.Type = string(placeOrder)
	m := newManager(t, managers.Config{})
	managers.HandleRequest(m, placeOrder, func(context.Context, order) (receipt, error) { return receipt{math.NaN()}, nil })
	managers.HandleEvent(m, orderPlaced, func(context.Context, order) (e managers.Effects, err error) {
		managers.EmitEvent(&e, "", schema.Notification[receipt]("made"), receipt{math.NaN()})
		return e, nil
	})
	handle := runOn(t, m).consumer.Handle
	for _, d := range []managers.Delivery{d, delivery(nil)} {
		if s := handle(t.Context(), d); s.Verb != managers.Park || !strings.Contains(s.Reason, "NaN") {
			t.Errorf("type %s: got %+v", d.Type, s)
		}
	}
}

func TestEffectsOfAnotherContextPanic(t *testing.T) {
	t.Parallel()
	defer func() {
		if p := recover(); p == nil || !strings.Contains(p.(string), "HandleRequest") {
			t.Errorf("got %v", p)
		}
	}()
	managers.EffectsFrom(t.Context())
}
