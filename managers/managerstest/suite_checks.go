package managerstest

import (
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
)

// streamChecks has two attempts whose checks fail, the first without another effect.
func streamChecks(s *scene) {
	typ := s.named("placed")
	s.subscribe("m", typ, event.Subscription{})
	m := s.manager("m", managers.Config{})
	managers.Handle(m, typ, func(ctx ctx, _ thing) (e effects, _ error) {
		attempt := managers.DeliveryFrom(ctx).Attempt
		if attempt > 1 {
			e.Emit(s.named("out"), "made", attempt > 2)
			e.CheckStream(s.named("out"), 0) // checks come before appends
		}
		if attempt <= 2 {
			e.CheckStream(s.named("missing"), event.ExpectExists)
		}
		return e, nil
	})
	s.run(m)
	s.append(typ, 1)
	s.until("it is done", func() bool { return len(s.stream("out")) == 1 })
	if string(s.stream("out")[0].Data) != "true" {
		s.Error("an attempt took effect although its check failed")
	}
}
