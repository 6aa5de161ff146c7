// Package unread counts the signals that a run's code has not read, and keeps the starts that brought them.
//
// A start operation may signal a run that already exists. When that run ends, package apply records its unread signals
// and repeats their start operations, so that a new run gets the signals (../apply/unread.go).
//
// A run that continues as new passes its unread signals on. Only its code knows which signals it has received, so the
// worker sends them. They may exceed the size of one commit, so all but the last go ahead into the next run's inbox, in
// advances that record no events. They are void if the run ends in another way, or if another worker takes it over. The
// next history does not refer to the original events, because one unread signal would then block retention for the life
// of the chain.
package unread
