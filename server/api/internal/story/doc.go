// Package story finds the causes of an event in the journal, and all that followed from it.
//
// # Causes
//
// The first rule that applies gives an event its cause. A cause always has a lower position.
//
//	event                               cause
//	has edricause                       that position
//	first event of a child run          the parent's child.started, in the same commit
//	first event of a continued or       the first event of the run before it
//	reset run
//	other event of a run's history      the first event of its run; also the response or the awaited
//	                                    event that it records, if the run is not in the story
//	request or effect of a run          the request.sent or step.completed in the same commit
//	has causationid                     the last earlier event with that id and the same correlation id, else
//	                                    with any; a copy from a link falls back on the event whose id is
//	                                    its correlation id
//
// # Search
//
// The journal has no index of causes. The consequences of an event are looked for in three places: among the
// events with its correlation id, or with its id as theirs; in the next positions; and where subscriptions
// remember that they settled it. The rules decide which of these events belong to the story, so the search
// can miss an event, but never adds a wrong one.
//
// The search goes breadth first, and reads a bounded number of records. It opens one reader at a time, since
// a transaction of bbolt must not begin inside another. Hidden events end their branches, and are not counted.
//
// An index of causes would slow every effect, and old segments would lack it. The correlation id alone is not enough:
// changed keys and dead letters do not inherit it, and two events that only share it are not cause and consequence. The
// nearest events are those with the fewest causal steps, or 100,000 effects of one event would push its cause out of
// the story. Going on behind a hidden event would reveal that event's cause.
package story
