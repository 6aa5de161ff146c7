package meetings

import (
	"context"
	"crypto/rand"
	"errors"
	"sync"

	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
)

// In restartedAnswers, no two attempts give the same answer, and each program fails once for each piece. So after each
// column, a retry must read the stored replies and take them back.
func restartedAnswers() row {
	r := keptTunnels()
	r.name = "restarted answers"
	r.program = func(s *site) {
		w, c := s.world, s.Client
		var seen sync.Map
		m := must(managers.New(billing, managers.Config{Defaults: "0.7", Existing: true, Grace: grace, Logger: quiet}))
		managers.HandleTunnel(m, schema.Tunnel[string, string](ordered), func(ctx context.Context, t *managers.Tunnel[string, string]) (err error) {
			if err := errors.Join(t.Send(rand.Text()), t.Flush()); err != nil {
				return err
			}
			if _, again := seen.LoadOrStore(t.First(), true); !again {
				return errors.New("the first answer breaks off")
			}
			*managers.EffectsFrom(ctx), err = w.bill(ctx, t.First())
			return err
		})
		s.stops = append(s.stops, s.background(func(ctx context.Context) error { return m.Run(ctx, c) }))
	}
	return r
}
