// Package repair plans the retry or reset of a run, and names the plan's risks.
//
// The replicated state machine cannot read histories, so a node reads them here and proposes the plan as one
// runop.Reset. The planner changes no state. It reads the clock and asks workers, so package apply must not import it.
package repair
