package managers_test

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"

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
