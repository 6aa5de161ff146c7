// Package repair plans the retry or reset of a run, and decides whether it may go ahead.
//
// The replicated state machine cannot read histories, so the leader reads them here and proposes the plan as one
// runop.Reset. The planner lists the plan's facts, a worker replays the planned histories (replay.go), and one gate
// allows the repair only if each fact is safe or accepted (gate.go).
//
// The planner changes no state. It reads the clock and asks workers, so package apply must not import it.
package repair
