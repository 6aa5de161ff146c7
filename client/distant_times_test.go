package client_test

import (
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

func TestADistantTimeDoesNotOverflow(t *testing.T) {
	t.Parallel()
	ctx, c := emptyNode(t)
	distant := time.Date(2600, 1, 1, 0, 0, 0, 0, time.UTC) // UnixNano gives a time in 2015
	e := event.Event{Source: "/shop", Type: "due"}

	_, err := c.AppendLater(ctx, "s", e, distant)
	if event.CodeOf(err) != event.CodeInvalid {
		t.Errorf("a delayed event: got %v, want invalid", err)
	}

	action := client.ScheduleAction{Stream: "s", Event: e}
	_, err = c.CreateSchedule(ctx, "late", client.ScheduleSpec{Every: time.Hour, Start: distant, Action: action})
	if event.CodeOf(err) != event.CodeInvalid {
		t.Errorf("a schedule's start: got %v, want invalid", err)
	}
	fires, err := c.PreviewSpec(ctx, client.ScheduleSpec{Every: time.Hour, End: distant, Action: action}, time.Now(), 2)
	if err != nil || len(fires) != 2 {
		t.Errorf("a schedule's end: got the fires %v and %v, want two fires", fires, err)
	}

	succeed(t, errorOf(c.CreateToken(ctx, "lasting", distant)))
	list, err := c.Access(ctx)
	if err != nil || len(list.Tokens) != 1 || list.Tokens[0].Ends.Year() != 2262 {
		t.Errorf("got the tokens %v and %v, want one that ends in 2262", list.Tokens, err)
	}
}
