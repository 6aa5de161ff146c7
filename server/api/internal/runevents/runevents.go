package runevents

import (
	"bytes"
	"net/url"
	"slices"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/runoutput"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/workflows/engine"
)

// historySource and a workflow's escaped name are the source of a history's events.
const historySource = "/edri/workflows/"

// RunID returns the run id in the name of a history stream or an output stream.
func RunID(stream string) (id string, ok bool) {
	if id, ok := strings.CutPrefix(stream, event.RunStreamPrefix); ok {
		return id, true
	}
	return strings.CutPrefix(stream, runoutput.StreamPrefix)
}

// HistoryOwner returns the workflow of a history event, and "" for any other event. It trusts the
// event's source, because only the engine appends to histories.
func HistoryOwner(r *log.Record) string {
	if !strings.HasPrefix(r.Stream, event.RunStreamPrefix) {
		return ""
	}
	h, err := event.ScanHeader(r.Event)
	if err != nil || !bytes.HasPrefix(h.Type, []byte(run.HistoryPrefix)) {
		return ""
	}
	escaped, ok := strings.CutPrefix(string(h.Source), historySource)
	workflow, err := url.PathUnescape(escaped)
	if !ok || err != nil {
		return ""
	}
	return workflow
}

// OutputOwner returns the workflow of an output event, which need not be stored yet. It returns "" for
// any other event, and if the cluster knows neither the event's run nor a run that continues it.
func OutputOwner(v *core.View, r *log.Record) (string, error) {
	id, origin, ok := outputOrigin(r)
	if !ok {
		return "", nil
	}
	run, err := engine.RunOf(v, id, origin.Run)
	if err == nil && (len(run.History) == 0 || run.History[0].From != origin.History[0][0]) {
		return "", nil // readers would add the event to the run whose history it names
	}
	if event.CodeOf(err) == event.CodeNotFound {
		run, err = engine.RunOf(v, id, 0)
		var lineage engine.Lineage
		if err == nil {
			lineage, err = engine.LineageOf(v, run.Number)
		}
		if err == nil && !continues(&run, lineage, origin, r.Position) {
			return "", nil
		}
	}
	if event.CodeOf(err) == event.CodeNotFound {
		return "", nil
	}
	return run.Type, err
}

func outputOrigin(r *log.Record) (id string, origin runoutput.Origin, ok bool) {
	id, ok = strings.CutPrefix(r.Stream, runoutput.StreamPrefix)
	if !ok || r.Origin != "" { // a copy from a link has another cluster's run number
		return "", origin, false
	}
	e, err := event.DecodeEvent(r.Event)
	if err != nil || e.Source != runoutput.Source {
		return "", origin, false
	}
	data, ok := runoutput.Parse(&e)
	return id, data.Origin, ok && data.Origin.Run != 0
}

// continues reports whether a run has taken the place of the deleted run that wrote the event at a position.
func continues(later *engine.Run, lineage engine.Lineage, origin runoutput.Origin, written event.Position) bool {
	if origin.Run > later.Number || len(later.History) == 0 {
		return false
	}
	continuedAsNew := origin.Run >= later.First && origin.History[0][0] <= later.History[0].From
	// A retry or a reset keeps the beginning of the history.
	sharesHistory := origin.History[0][0] == later.History[0].From && written > later.History[0].Since
	start := origin.History[0][0]
	otherUse := slices.ContainsFunc(lineage.Undone, func(r run.Range) bool { return r.From <= start && start <= r.To })
	beforeRepair := lineage.Original != 0 && origin.Run >= lineage.Original && !otherUse
	return continuedAsNew || sharesHistory || beforeRepair
}
