package schedules

import (
	"fmt"
	"net/url"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/server/console/internal/ui"
	"github.com/edri-io/edri/server/explain"
)

func addScheduleActions(catalog *ui.Catalog) {
	controls := ui.Needs(core.Control, core.Schedules)
	command := func(verb string, flags ...string) func(url.Values) string {
		return func(a url.Values) string {
			return ui.WithFlags(shell.Edri("schedule "+verb, a.Get("name")), a, flags...).String()
		}
	}
	catalog.AddAction(ui.Action{
		Name: "schedule.pause", Label: "Pause", Needs: controls, Command: command("pause", "note"),
		Ask: func(_ *ui.Visit, a url.Values) (ui.Dialog, error) {
			return ui.Dialog{Title: "Pause " + a.Get("name"), Text: "It does not fire for the times that pass during the pause, not even later.", Fields: []ui.Field{ui.NoteField}}, nil
		},
		Do: func(v *ui.Visit, a url.Values) (ui.Outcome, error) {
			s, err := v.Client.PauseSchedule(v.Ctx, a.Get("name"), a.Get("note"))
			return ui.Outcome{Text: s.Name + " is paused."}, err
		},
	})
	catalog.AddAction(ui.Action{
		Name: "schedule.resume", Label: "Resume", Main: true, Needs: controls, Command: command("resume"),
		Do: func(v *ui.Visit, a url.Values) (ui.Outcome, error) {
			s, err := v.Client.ResumeSchedule(v.Ctx, a.Get("name"))
			return ui.Outcome{Text: s.Name + " continues at its next time."}, err
		},
	})
	catalog.AddAction(ui.Action{
		Name: "schedule.trigger", Label: "Trigger", Needs: controls, Command: command("trigger"),
		Ask: func(_ *ui.Visit, a url.Values) (ui.Dialog, error) {
			return ui.Dialog{Title: "Trigger " + a.Get("name"), Text: "It fires once now, even if it is paused. Its other times stay as they are."}, nil
		},
		Do: func(v *ui.Visit, a url.Values) (ui.Outcome, error) {
			r, repeated, err := v.CommitOnce(client.TriggerOp(a.Get("name")))
			if repeated {
				return ui.Outcome{Text: "Your earlier attempt has triggered " + a.Get("name") + ". The page shows whether it has fired."}, nil
			}
			f := r.Fired
			if err == nil && f.Failed() {
				err = event.Errorf(event.CodeCheckFailed, "not fired: %s", f.Reason)
			}
			return ui.Outcome{Text: "Triggered " + a.Get("name") + ": " + explain.Fired(f) + "."}, err
		},
	})
	catalog.AddAction(ui.Action{Name: "schedule.preview", Label: "Backfill", Needs: controls, Command: command("backfill"), Ask: askRange, Do: previewBackfill})
	catalog.AddAction(ui.Action{Name: "schedule.backfill", Label: "Begin the backfill", Needs: controls, Command: command("backfill", "from", "to"), Ask: askBackfill, Do: backfill})
	catalog.AddAction(ui.Action{
		Name: "schedule.stop", Label: "Stop", Needs: controls, Command: command("backfill", "stop"),
		Ask: func(_ *ui.Visit, a url.Values) (ui.Dialog, error) {
			return ui.Dialog{Title: "Stop the backfill of " + a.Get("name"), Text: "Requests and runs that it has started continue."}, nil
		},
		Do: func(v *ui.Visit, a url.Values) (ui.Outcome, error) {
			batch, err := ui.NumberOf(a, "stop")
			if err == nil {
				_, err = v.Client.StopBackfill(v.Ctx, a.Get("name"), batch)
			}
			return ui.Outcome{Text: "Stopped the backfill."}, err
		},
	})
}

func askRange(_ *ui.Visit, a url.Values) (ui.Dialog, error) {
	return ui.Dialog{
		Title: "Backfill " + a.Get("name"), Submit: "Preview", Text: "A backfill fires for each time of a past range. The next step shows these times, and asks again.",
		Fields: []ui.Field{
			{Name: "from", Label: "From", Hint: "a time in UTC, such as 2026-12-18 10:00, or how long ago, such as 2d", Required: true},
			{Name: "to", Label: "To", Hint: "empty for now"},
		},
	}, nil
}

// rangeOf reads the arguments "from" and "to".
func rangeOf(a url.Values) (from, to time.Time, err error) {
	now, end := time.Now(), a.Get("to")
	if end == "" || end == "now" {
		end = "0s"
	}
	if from, err = event.ParsePast(a.Get("from"), now); err != nil {
		return from, to, err
	}
	if to, err = event.ParsePast(end, now); err != nil {
		return from, to, err
	}
	if err := event.CheckUpperBound(end); err != nil {
		return from, to, err
	}
	if from.Year() <= 1970 || to.After(now) || from.After(to) {
		err = event.Errorf(event.CodeInvalid, "the range from %s to %s must run forward, and lie between 1971 and now", explain.Time(from), explain.Time(to))
	}
	return from, to, err
}

// previewBackfill fixes a relative range, so that the backfill has exactly the times that the reader confirms.
func previewBackfill(v *ui.Visit, a url.Values) (ui.Outcome, error) {
	from, to, err := rangeOf(a)
	if err != nil {
		return ui.Outcome{}, err
	}
	times, summary, err := explain.BackfillTimes(v.Ctx, v.Client, a.Get("name"), from, to)
	if err == nil && len(times) == 0 {
		err = event.Errorf(event.CodeInvalid, "%s", summary)
	}
	fixed := url.Values{"name": {a.Get("name")}, "from": {from.UTC().Format(time.RFC3339Nano)}, "to": {to.UTC().Format(time.RFC3339Nano)}}
	return ui.Outcome{Next: ui.Ask("schedule.backfill", fixed)}, err
}

func askBackfill(v *ui.Visit, a url.Values) (ui.Dialog, error) {
	from, to, err := rangeOf(a)
	if err != nil {
		return ui.Dialog{}, err
	}
	s, err := v.Client.Schedule(v.Ctx, a.Get("name"), client.Linearizable)
	if err != nil {
		return ui.Dialog{}, err
	}
	times, summary, err := explain.BackfillTimes(v.Ctx, v.Client, s.Name, from, to)
	if err != nil {
		return ui.Dialog{}, err
	}
	d := ui.Dialog{Title: "Backfill " + s.Name, Text: "It fires " + summary + ". Times at which it has fired before are fired again.", Harmful: true}
	if len(times) == explain.MostBackfillTimes {
		d.Retype = s.Name
	}
	d.Body, err = v.Fragment("schedule-times", &schedulePage{scheduleRow: newScheduleRow(s), Coming: times[:min(len(times), timesShown)]})
	return d, err
}

func backfill(v *ui.Visit, a url.Values) (ui.Outcome, error) {
	from, to, err := rangeOf(a)
	if err != nil {
		return ui.Outcome{}, err
	}
	r, repeated, err := v.CommitOnce(client.BackfillOp(a.Get("name"), from, to))
	if repeated {
		return ui.Outcome{Text: "Your earlier attempt has begun the backfill of " + a.Get("name") + "."}, nil
	}
	return ui.Outcome{Text: fmt.Sprintf("Backfill %d of %s has begun.", r.Backfill, a.Get("name"))}, err
}
