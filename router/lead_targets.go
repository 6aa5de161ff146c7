package router

import "github.com/edri-io/edri/internal/base/wakeup"

// TargetsChanged gets a token when Targets may yield something else. It has one receiver.
func (r *Router) TargetsChanged() <-chan struct{} { return r.targets }

func (r *Router) tellTargets() {
	wakeup.Send(r.targets)
}
