package attempt

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/seen"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows/internal/machine"
)

// complete prepares a successful step's commit. It stores the step's output, fills in defaults such as
// event ids in the effects, and checks the effects.
func (a *attempt) complete(known *seen.Revisions) error {
	if err := a.finishOutput(); err != nil {
		return err
	}
	e := &a.effects
	if err := cmp.Or(e.Err(), a.refusedEffect()); err != nil {
		return machine.InvalidEffects("effects", err)
	}
	if e.Response != nil {
		return run.Invalid("effects: a step has no request to respond to")
	}
	for _, check := range e.Checks {
		// Refuse a check of the run's own history: its failure would look like another worker's commit.
		if check.Stream == run.HistoryStream(a.run.ID) {
			return run.Invalid("effects: a step cannot check the history of its own run")
		}
	}
	for i := range e.Cancels {
		e.Cancels[i].Source = cmp.Or(e.Cancels[i].Source, run.SourceOf(a.run.Type))
	}
	guardsDuplicates := changesBesideAppends(e)
	for i := range e.Appends {
		made := &e.Appends[i].Event
		// A generated id is a duplicate only if a repair repeats the step on purpose, and a decider detects its own repeats.
		_, isDecided := made.Extensions[event.AttrDecided]
		e.Appends[i].FailIfDuplicate = guardsDuplicates && made.ID != "" && !isDecided
		if made.ID == "" {
			made.ID = a.IDs.Event(strconv.Itoa(i))
		} else if a.run.Rules >= replayrules.Defaults07 {
			e.Appends[i].IDPerTime = true
		}
		if made.Source == "" {
			made.Source = run.SourceOf(a.run.Type)
		}
		if _, own := made.Extensions[event.AttrCorrelation]; !own && a.run.Correlation != "" {
			made.Extensions = maps.Clone(made.Extensions)
			if made.Extensions == nil {
				made.Extensions = make(map[string]event.Value, 1)
			}
			made.Extensions[event.AttrCorrelation] = event.String(a.run.Correlation)
		}
		a.trace.Fill(made)
		if err := made.Validate(); err != nil {
			return machine.InvalidEffects(fmt.Sprint("effect ", i), err)
		}
	}
	for i := range e.Runs {
		if err := e.Runs[i].CheckPassSignal(); err != nil {
			return machine.InvalidEffects("effects", err)
		}
		if c := &e.Runs[i]; c.Workflow != "" {
			a.completeStart(c, i)
		}
	}
	for i, k := range e.Keys {
		if k.Key == "" {
			return run.Invalid("key of change %d: is missing", i)
		}
	}
	if a.foreign == nil && machine.HasEffects(e) { // an SDK in another language checks its own revisions
		if refusal := a.worker.Session.CheckRevisions(known, e); refusal != nil {
			return machine.RefusedEffects(refusal)
		}
	}
	return nil
}

// changesBesideAppends reports whether effects have a change that the cluster would apply again if it dropped one of their
// events as a duplicate.
func changesBesideAppends(e *managers.Effects) bool {
	writesKey := slices.ContainsFunc(e.Keys, func(k managers.KeyChange) bool { return !k.CheckOnly })
	return writesKey || len(e.Runs) > 0 || len(e.Cancels) > 0 || slices.ContainsFunc(e.Appends, managers.Append.IsDelayed)
}

// completeStart sets the default cause, ID and correlation of a run that the step's effects start.
func (a *attempt) completeStart(c *managers.RunChange, index int) {
	if c.Cause == "" {
		chosenID := c.ID
		if c.PassSignal { // two such starts with one id can make two runs, which need different causes
			chosenID = ""
		}
		c.Cause = ids.StartCause(a.IDs.Hash, chosenID, index)
	}
	if c.Signal != "" {
		c.SameWorkflow = true
	}
	c.ID = cmp.Or(c.ID, a.IDs.Run(index))
	c.Correlation = cmp.Or(c.Correlation, a.run.Correlation)
}
