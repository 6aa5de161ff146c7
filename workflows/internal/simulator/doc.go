// Package simulator tests workflows with random programs, faults, deploys and repairs. The steps call a simulated bank,
// whose records show whether work was lost or repeated.
//
// It has only tests. Each scenario runs on a workflowstest.Cluster in virtual time:
//
//	seed ─▶ program ─▶ code and steps ─▶ bank ─┐
//	  └───▶ acts ────▶ cluster ────────▶ runs ─┴─▶ judge ─▶ shrink and print
//
// A program is a tree of parts. Each part has a label, by which the bank recognizes the part's work. A step gets
// its label from a closure, and a run from its metadata (memo).
//
// Labels stay out of inputs, because different inputs give different effect ids, which would hide collisions. Only
// requests carry the label in their input, and the bank ignores their ids. Attempts of a request count as one only
// if they overlap and have the same effect id. The bank survives restores, and treats ids as opaque.
//
// In a scenario with a release, one part has an edit: the released code adds, removes, moves or renames it, or gives
// it another input. A person then answers the questions of a paused run truthfully, or rolls the release back.
//
// The runs of a scenario begin with replay rules 7, or with rules 5 as older runs do, or with both in turn.
//
// Separate scenarios draw runs that wait for events behind a crowd of other waits, while the leader's searches stall,
// workers are gone and the cluster restarts. Each run must get the first event that was stored before its deadline.
//
// # Invariants
//
//  1. No id comes with two labels.
//  2. No label is booked again unless it was refunded, or refunded twice. No at-most-once step reaches the bank twice.
//  3. A successful run has each required label booked and not refunded. Other ended runs owe no refund. With
//     rules 7, this covers the steps and children that the code has not awaited.
//  4. No repair revives canceled or dismissed work. An update's id has one execution and one answer.
//  5. Each failure is handled by code, expected, repaired, dismissed, listed or counted. No run is stuck unlisted.
//  6. Every history replays with unchanged code, and with code that has changed behind workflows.Version.
//  7. A plain failure is retried without a question, and ends like a run with a slow step. Without this
//     invariant, an edri that refuses every repair would pass. The only question allowed is about a step that
//     may have been a cleanup.
//  8. Each signal reaches one step, or stays unread. A payment follows only its own approval.
//  9. A release pauses only the runs whose check has failed, and they go on after the person's repair.
//     workflows.Version chooses the old code at each place that a run has passed.
//
// # Excuses
//
// A violation of an invariant is excused only if edri has told an operator, or if the manual states the
// limit. An excuse covers certain invariants for certain labels:
//
//   - If a person has accepted a risk, the run at risk and its descendants are excused.
//   - After a reset, the work that the reset has discarded may be repeated.
//   - After a restore, the calls that the backup has not recorded are excused.
//
// With rules 7, only these limits excuse a deploy or an ending:
//
//   - The new code makes another call in the place of a finished one, and differs only in its input or match.
//   - The run is listed, and a step was interrupted, or a step or compensation has failed.
//   - A person or an explicit close policy has terminated the run.
//   - The run is listed, and its grace period has run out.
//
// Some scenarios accept no risk in any repair, and have no restore. There the bank may repeat only a call that a reset
// has listed as getting a new key, and only once for each mention. Nothing else excuses a repeat.
//
// Other scenarios have wider excuses:
//
//   - If edri lists unfinished work for a run, that kind of work is excused in that run.
//   - After a deploy, the calls that were not recorded yet are excused. So is a call that the new code skips, if it
//     is the first call with its name.
//
// A seed fixes the program and the injected faults and repairs, but not the order of goroutines. So a
// failure prints all that happened.
package simulator
