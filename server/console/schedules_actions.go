package console

import (
	"fmt"
	"net/url"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/server/explain"
)

func addScheduleActions(catalog *Catalog) {
	controls := needs(core.Control, core.Schedules)
	command := func(verb string, flags ...string) func(url.Values) string {
		return func(a url.Values) string {
			return withFlags(shell.Edri("schedule "+verb, a.Get("name")), a, flags...).String()
		}
	}
	catalog.AddAction(action{
		Name: "schedule.pause", Label: "Pause", Needs: controls, Command: command("pause", "note"),
		Ask: func(_ *visit, a url.Values) (dialog, error) {
			return dialog{Title: "Pause " + a.Get("name"), Text: "It does not fire for the times that pass during the pause, not even later.", Fields: []field{noteField}}, nil
		},
		Do: func(v *visit, a url.Values) (outcome, error) {
			s, err := v.client.PauseSchedule(v.ctx, a.Get("name"), a.Get("note"))
			return outcome{Text: s.Name + " is paused."}, err
		},
	})
	catalog.AddAction(action{
		Name: "schedule.resume", Label: "Resume", Main: true, Needs: controls, Command: command("resume"),
		Do: func(v *visit, a url.Values) (outcome, error) {
			s, err := v.client.ResumeSchedule(v.ctx, a.Get("name"))
			return outcome{Text: s.Name + " continues at its next time."}, err
		},
	})
	catalog.AddAction(action{
		Name: "schedule.trigger", Label: "Trigger", Needs: controls, Command: command("trigger"),
		Ask: func(_ *visit, a url.Values) (dialog, error) {
			return dialog{Title: "Trigger " + a.Get("name"), Text: "It fires once now, even if it is paused. Its other times stay as they are."}, nil
		},
		Do: func(v *visit, a url.Values) (outcome, error) {
			r, repeated, err := v.commitOnce(client.TriggerOp(a.Get("name")))
			if repeated {
				return outcome{Text: "Your earlier attempt has triggered " + a.Get("name") + ". The page shows whether it has fired."}, nil
			}
			f := r.Fired
			if err == nil && f.Failed() {
				err = event.Errorf(event.CodeCheckFailed, "not fired: %s", f.Reason)
			}
			return outcome{Text: "Triggered " + a.Get("name") + ": " + explain.Fired(f) + "."}, err
		},
	})
	catalog.AddAction(action{Name: "schedule.preview", Label: "Backfill", Needs: controls, Command: command("backfill"), Ask: askRange, Do: previewBackfill})
	catalog.AddAction(action{Name: "schedule.backfill", Label: "Begin the backfill", Needs: controls, Command: command("backfill", "from", "to"), Ask: askBackfill, Do: backfill})
	catalog.AddAction(action{
		Name: "schedule.stop", Label: "Stop", Needs: controls, Command: command("backfill", "stop"),
		Ask: func(_ *visit, a url.Values) (dialog, error) {
			return dialog{Title: "Stop the backfill of " + a.Get("name"), Text: "Requests and runs that it has started continue."}, nil
		},
		Do: func(v *visit, a url.Values) (outcome, error) {
			batch, err := numberOf(a, "stop")
			if err == nil {
				_, err = v.client.StopBackfill(v.ctx, a.Get("name"), batch)
			}
			return outcome{Text: "Stopped the backfill."}, err
		},
	})
}

func askRange(_ *visit, a url.Values) (dialog, error) {
	return dialog{
		Title: "Backfill " + a.Get("name"), Submit: "Preview", Text: "A backfill fires for each time of a past range. The next step shows these times, and asks again.",
		Fields: []field{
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
func previewBackfill(v *visit, a url.Values) (outcome, error) {
	from, to, err := rangeOf(a)
	if err != nil {
		return outcome{}, err
	}
	times, summary, err := explain.BackfillTimes(v.ctx, v.client, a.Get("name"), from, to)
	if err == nil && len(times) == 0 {
		err = event.Errorf(event.CodeInvalid, "%s", summary)
	}
	fixed := url.Values{"name": {a.Get("name")}, "from": {from.UTC().Format(time.RFC3339Nano)}, "to": {to.UTC().Format(time.RFC3339Nano)}}
	return outcome{Next: ask("schedule.backfill", fixed)}, err
}

func askBackfill(v *visit, a url.Values) (dialog, error) {
	from, to, err := rangeOf(a)
	if err != nil {
		return dialog{}, err
	}
	s, err := v.client.Schedule(v.ctx, a.Get("name"), client.Linearizable)
	if err != nil {
		return dialog{}, err
	}
	times, summary, err := explain.BackfillTimes(v.ctx, v.client, s.Name, from, to)
	if err != nil {
		return dialog{}, err
	}
	d := dialog{Title: "Backfill " + s.Name, Text: "It fires " + summary + ". Times at which it has fired before are fired again.", Harmful: true}
	if len(times) == explain.MostBackfillTimes {
		d.Retype = s.Name
	}
	d.Body, err = v.fragment("schedule-times", &schedulePage{scheduleRow: newScheduleRow(s), Coming: times[:min(len(times), timesShown)]})
	return d, err
}

func backfill(v *visit, a url.Values) (outcome, error) {
	from, to, err := rangeOf(a)
	if err != nil {
		return outcome{}, err
	}
	r, repeated, err := v.commitOnce(client.BackfillOp(a.Get("name"), from, to))
	if repeated {
		return outcome{Text: "Your earlier attempt has begun the backfill of " + a.Get("name") + "."}, nil
	}
	return outcome{Text: fmt.Sprintf("Backfill %d of %s has begun.", r.Backfill, a.Get("name"))}, err
}
