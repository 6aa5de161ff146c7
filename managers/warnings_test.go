package managers_test

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
)

func TestAHandlersOwnRejectIsNoWarning(t *testing.T) {
	t.Parallel()
	var log strings.Builder
	m := newManager(t, managers.Config{Logger: slog.New(slog.NewTextHandler(&log, nil))})
	managers.Handle(m, "order.placed", func(context.Context, order) (managers.Effects, error) {
		return managers.Effects{}, managers.Reject(errors.New("declined"))
	})
	handle := runOn(t, m).consumer.Handle
	for data, level := range map[string]string{`{}`: "INFO", `"no order"`: "WARN"} {
		log.Reset()
		handle(t.Context(), managers.Delivery{Recorded: event.Recorded{Event: placed("1", data)}})
		if !strings.Contains(log.String(), level+` msg="event is given up"`) {
			t.Errorf("%s: logged %q, want the level %s", data, &log, level)
		}
	}
}

func TestALossyEffectIsRefusedEvenIfItsCodeIsSilenced(t *testing.T) {
	t.Parallel()
	lossy := struct{ cents int }{70}
	for what, add := range map[string]func(*managers.Effects){
		"Emit":    func(e *managers.Effects) { e.Appends = managers.Emit("s", "t", lossy).Appends },
		"Put":     func(e *managers.Effects) { e.Put("b", "k", lossy) },
		"Start":   func(e *managers.Effects) { e.Start("w", "r", lossy) },
		"Signal":  func(e *managers.Effects) { e.Signal("r", "s", lossy) },
		"Respond": func(e *managers.Effects) { e.Respond(lossy) },
	} {
		m := newManager(t, managers.Config{Silence: "lossy-value"})
		managers.Handle(m, "order.placed", func(context.Context, order) (e managers.Effects, _ error) {
			add(&e)
			return e, nil
		})
		handle := runOn(t, m).consumer.Handle
		request := managers.Delivery{Recorded: event.Recorded{Event: placed("1", `{}`)}, Deadline: time.Now().Add(time.Hour)}
		request.Extensions = map[string]event.Value{event.AttrKind: event.String(event.KindRequest)}
		if s := handle(t.Context(), request); s.Verb != managers.Park || !strings.Contains(s.Reason, "/cents") {
			t.Errorf("%s: got %+v", what, s)
		}
	}
}
