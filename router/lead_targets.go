package router

import "github.com/edri-io/edri/internal/base/wakeup"

// TargetsChanged returns a channel that receives a value when the result of Targets may have changed. Only one
// goroutine may receive from it.
func (r *Router) TargetsChanged() <-chan struct{} { return r.targets }

func (r *Router) tellTargets() {
	wakeup.Send(r.targets)
}
