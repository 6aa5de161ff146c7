// Package simulator tests workflows with random programs, faults and repairs. The steps call a simulated bank,
// whose records show whether work was lost or repeated.
//
// It has only tests. Each scenario runs on a workflowstest.Cluster in virtual time:
//
//	seed ─▶ program ─▶ code and steps ─▶ bank ─┐
//	  └───▶ acts ────▶ cluster ────────▶ runs ─┴─▶ judge ─▶ shrink and print
//
// A program is a tree of parts, each with a label. A step gets its label from a closure, and a run from its
// memo. A label in an input would make the ids differ, and so hide their collisions. Only requests carry it in
// their input, and the bank ignores their ids. The bank survives restores, and treats ids as opaque.
//
// # Invariants
//
//  1. No id comes with two labels.
//  2. No label is booked again unless it was refunded, or refunded twice. No at-most-once step reaches the bank twice.
//  3. A successful run has each required label booked and not refunded. Other ended runs owe no refund.
//  4. No repair revives canceled or dismissed work. An update's id has one execution and one answer.
//  5. Each failure is handled by code, expected, repaired, dismissed, listed or counted. No run is stuck unlisted.
//  6. Every history replays with unchanged code.
//  7. A plain failure is retried without a question, and ends like a run with a slow step. Without this
//     invariant, an edri that refuses every repair would pass.
//
// # Excuses
//
// A violation of an invariant is excused only if edri has told an operator, or if docs/guarantees.md states the
// limit. An excuse covers certain invariants for certain labels:
//
//   - A risk that a person has accepted or was warned of covers the run that it names, and that run's descendants.
//   - A reset covers repeats of the work that it cuts off.
//   - Listed unfinished work covers that kind of work in that run.
//   - A restore covers the calls that the backup has not recorded.
//   - A deploy covers the calls that are too young to be recorded, and a skipped call that is the first of its name.
//
// A seed fixes the program and the injected faults and repairs, but not the order of goroutines. So a
// failure prints all that happened.
package simulator
