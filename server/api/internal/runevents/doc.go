// Package runevents finds the workflow to which an event of a run's history or output belongs.
//
// All workflows share the run ids, and so the streams run/ID and output/ID. One such stream can have
// the events of several workflows, so its name never decides who may see an event.
//
// A caller without a permission on the whole stream is checked for each event. A history event names its workflow in
// its source, which only the engine writes. An output event comes from a worker, so the node looks its run up, for the
// append and for each read.
//
// Deciding by the id's latest run would let a team that reuses an id read another team's earlier run. Permissions on
// prefixes of run ids would not do, because edri generates many ids. The permission control does not include read, so a
// caller with only control gets a run's number and status without its data.
package runevents
