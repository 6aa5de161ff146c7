// Package repair plans the retry or reset of a run, and names the plan's risks.
//
// Apply cannot read histories, so a node reads them here and proposes the plan as one runop.Reset. The planner
// changes no state. It reads the clock and asks workers, so apply must not import it.
package repair
