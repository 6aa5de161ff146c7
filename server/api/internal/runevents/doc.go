// Package runevents finds the workflow to which an event of a run's history or output belongs.
//
// All workflows share the run ids, and so the streams run/ID and output/ID. One such stream can have
// the events of several workflows, so its name never decides who may see an event. See ADR 122.
package runevents
