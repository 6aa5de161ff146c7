package checking

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestAProgramEndsWhenNothingIsLeftToReplay(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		play func(*program)
		want time.Duration
	}{
		"none begins": {func(*program) {}, time.Minute},
		"one": {func(p *program) {
			p.begin()
			time.Sleep(time.Hour)
			p.done(time.Second)
		}, time.Hour + time.Second},
		"two at a time": {func(p *program) {
			p.begin()
			p.begin()
			p.done(time.Second)
			time.Sleep(time.Hour)
			p.done(2 * time.Second)
		}, time.Hour + 2*time.Second},
		"one soon after another": {func(p *program) {
			p.begin()
			p.done(5 * time.Second)
			time.Sleep(4 * time.Second)
			p.begin()
			p.done(3 * time.Second)
		}, 7 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				began, ended := time.Now(), make(chan time.Duration, 2)
				p := &program{stop: func() { ended <- time.Since(began) }}
				p.expect(time.Minute)
				c.play(p)
				if got := <-ended; got != c.want {
					t.Errorf("it ends after %v, want %v", got, c.want)
				}
				time.Sleep(time.Hour)
				if len(ended) > 0 {
					t.Error("it ends twice")
				}
			})
		})
	}
}
