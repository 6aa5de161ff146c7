package workflows_test

import (
	"errors"
	"testing"
	"time"

	"github.com/edri-io/edri/workflows"
)

func TestASpawnAfterAResetGetsTheRunThatHasItsID(t *testing.T) {
	for _, how := range []string{"open", "ended", "reset twice", "reset again later", "retried"} {
		t.Run(how, func(t *testing.T) {
			s := newMendable()
			s.mended.Store(true)
			trip := s.trip(func(ctx workflows.Context) error {
				if how == "ended" {
					return nil
				}
				return sleepADay(ctx)
			})
			order := flowOf("order", func(ctx workflows.Context) (string, error) {
				_ = workflows.Sleep(ctx, time.Minute)
				if err := s.mail(ctx); err != nil {
					return "", err
				}
				for i, id := range []string{"mine", "mine", "foreign"} {
					if _, err := trip.Spawn(ctx, "", workflows.StartOptions{ID: id, Reuse: workflows.ReuseNever}); (err == nil) != (i == 0) {
						return "", errors.Join(errors.New("wrong outcome for "+id), err)
					}
				}
				return "", sleepADay(ctx)
			})
			inWorld(t, func(w *world) {
				w.start("trip", "foreign", "")
				w.start("order", "o", "")
				time.Sleep(time.Hour)
				err := resetToStart(w)
				want := map[string]int{"charge": 2, "mail": 2}
				switch how {
				case "reset twice":
					_, err = w.Reset("o", 1)
				case "reset again later":
					time.Sleep(time.Hour)
					err = resetToStart(w)
					want["mail"]++
				case "retried":
					s.mended.Store(false)
					w.wait("o")
					s.mended.Store(true)
					err = w.Retry("o")
				}
				s.ends(w, err, want)
			}, order, trip)
		})
	}
}
