package runs

import (
	"html/template"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/console/internal/ui"
	"github.com/edri-io/edri/server/explain"
)

// offersOfKind bounds the blocked steps and the awaited signals that a menu names.
const offersOfKind = 5

// actionMenu is one main button, and a menu with the other actions. It has only what the user may do.
type actionMenu struct {
	visit              *ui.Visit
	Label              string
	Main               template.HTML
	Items, Destructive []template.HTML
}

// suggest makes an action the main button. If there is one already, the action goes into the menu.
func (m *actionMenu) suggest(label, name string, args []any) {
	if m.Main != "" {
		m.add(label, name, args)
		return
	}
	m.Main = m.visit.StyledButton(label, name, "", true, args)
}

func (m *actionMenu) add(label, name string, args []any) {
	switch button := m.visit.StyledButton(label, name, "", false, args); {
	case button == "":
	case m.visit.Action(name).Destructive:
		m.Destructive = append(m.Destructive, button)
	default:
		m.Items = append(m.Items, button)
	}
}

// Menu returns the run's actions. The main button is the one that lets the run go on.
func (p *runPage) Menu(v *ui.Visit) *actionMenu {
	m := &actionMenu{visit: v, Label: "Actions"}
	complete := func(step string, seq uint64) {
		m.add("Give "+show.Short(30, step)+" a result", "run.complete", p.With("step", step, "seq", seq))
	}
	eachAnswer(p.Diagnosis.Question, m.suggest)
	if revision := p.Diagnosis.DropSignalsAfter; revision != "" {
		m.suggest("Continue without the signal", "run.reset", p.With("revision", revision, "without-signals", "1"))
	}
	switch blocked := p.Diagnosis.Steps; {
	case len(blocked) > 0:
		m.suggest("Retry", "run.retry", p.Args)
		for _, step := range blocked[:min(len(blocked), offersOfKind)] {
			complete(step.Name, step.Seq)
		}
	case p.Paused:
		m.suggest("Resume", "runs.resume", p.Args)
	case p.StartsOver:
		m.suggest(startOverLabel, "run.retry", p.Args)
	case p.MayRetry:
		m.suggest("Retry the failed steps", "run.retry", p.Args)
	case p.Retrying != nil:
		m.suggest("Retry now", "run.retry-now", p.With("seq", p.Retrying.Seq))
		complete(p.Retrying.Name, p.Retrying.Seq)
	}
	if p.IsOpen() && p.AtWork() {
		m.add("Complete a step", "run.complete", p.Args)
	}
	p.addCommonActions(m)
	return m
}

// Menu returns the actions that need no timeline.
func (p historyPage) Menu(v *ui.Visit) *actionMenu {
	m := &actionMenu{visit: v, Label: "Actions"}
	if p.Paused {
		m.suggest("Resume", "runs.resume", p.Args)
	}
	p.addCommonActions(m)
	return m
}

func (h *runHead) addCommonActions(m *actionMenu) {
	if h.IsOpen() {
		for _, name := range h.Signals[:min(len(h.Signals), offersOfKind)] {
			m.suggest("Send “"+show.Short(20, name)+"”", "run.signal", h.With("name", name))
		}
		m.suggest("Send a signal", "run.signal", h.Args)
	}
	if h.IsOpen() && h.HasWorker() && !h.Paused {
		m.add("Send an update", "run.update", h.Args)
	}
	if h.HasWorker() {
		m.add("Query", "run.query", h.Args)
	}
	if h.IsOpen() && !h.Paused {
		m.add("Pause", "runs.pause", h.Args)
	}
	if (h.Next == 0 || len(h.Unfinished) > 0) && explain.NeedsNoDismissal(h.Run) == "" && h.Dismissal() == "" {
		m.add("Dismiss the failure", "runs.dismiss", h.Args)
	}
	if h.Latest && h.Tab == "run" && m.visit.May(core.Control, core.Workflows, h.Type) {
		history := template.HTMLEscapeString(show.Link("history", "id", h.ID, "number", h.Number))
		m.Destructive = append(m.Destructive, template.HTML(`<a class="button danger" href="`+history+`">Reset to an earlier point</a>`))
	}
	if h.IsOpen() {
		m.add("Cancel", "runs.cancel", h.Args)
		m.add("Terminate", "runs.terminate", h.Args)
	}
}

// ChosenMenu returns the actions on the chosen line of the timeline.
func (p *runPage) ChosenMenu(v *ui.Visit) *actionMenu {
	row := p.Chosen
	m := &actionMenu{visit: v, Label: show.Sentence(row.Kind) + " actions"}
	if p.IsOpen() && row.Open() {
		if row.BacksOff() && !p.Paused {
			m.add("Retry now", "run.retry-now", p.With("seq", row.Seq))
		}
		m.add("Give it a result", "run.complete", p.With("step", row.Name, "seq", row.Seq))
	}
	if p.Latest && row.Seq != 0 && row.Before != 0 {
		m.add("Reset to before it", "run.reset", p.With("revision", row.Before))
	}
	return m
}
