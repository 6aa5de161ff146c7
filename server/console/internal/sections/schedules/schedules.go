package schedules

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/zones"
	"github.com/edri-io/edri/internal/format/crontab"
	"github.com/edri-io/edri/server/console/internal/sections/runs"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/console/internal/ui"
	"github.com/edri-io/edri/server/explain"
)

const (
	timesShown = 5
	// firesSearched is how many events of a schedule's type are read to find its last fires.
	firesSearched  = 100
	scheduleSource = "/edri/schedules"
)

// Add adds the section's pages and actions to a catalog.
func Add(catalog *ui.Catalog) {
	catalog.AddPage(ui.Page{Path: "schedules", Template: "schedules", Section: "schedules", Load: loadSchedules})
	catalog.AddPage(ui.Page{Path: "schedule", Template: "schedule", Section: "schedules", Load: loadSchedule})
	addScheduleActions(catalog)
}

// scheduleRow is a schedule with its state in words.
type scheduleRow struct {
	client.Schedule
	Status     show.Status
	When, Does string
	zone       *time.Location
}

func newScheduleRow(s client.Schedule) scheduleRow {
	state, do := explain.ScheduleState(s), s.Spec.Action
	row := scheduleRow{
		Schedule: s, Status: show.Status{Text: state, Tone: map[string]string{"active": "good", "paused": "warn"}[state]},
		When: timesInWords(s.Spec), Does: explain.ScheduleAction(do) + " " + do.Event.Type, zone: zoneOf(s),
	}
	if do.Start != nil {
		row.Does += do.Start.Type
	}
	return row
}

// timesInWords says when a schedule fires.
func timesInWords(s client.ScheduleSpec) string {
	var words string
	switch {
	case s.Every != 0:
		words = "every " + intervalInWords(s.Every)
	case !s.At.IsZero():
		words = "once, at " + show.Exact(s.At)
	default:
		words = crontab.Words(s.Cron) + " (" + cmp.Or(s.Zone, "UTC") + ")"
	}
	if len(s.ExcludeDates)+len(s.ExcludeCron) > 0 {
		words += ", with exceptions"
	}
	return show.Sentence(words)
}

// intervalInWords uses the largest unit that divides an interval: "hour", "90 minutes".
func intervalInWords(d time.Duration) string {
	for _, unit := range []struct {
		size time.Duration
		name string
	}{{24 * time.Hour, "day"}, {time.Hour, "hour"}, {time.Minute, "minute"}, {time.Second, "second"}} {
		if d%unit.size == 0 {
			return strings.TrimPrefix(show.Plural(int64(d/unit.size), unit.name), "1 ")
		}
	}
	return event.FormatDays(d)
}

// zoneOf returns the zone of a schedule, or UTC if only the nodes know it.
func zoneOf(s client.Schedule) *time.Location {
	zone, err := zones.Load(s.Spec.Zone)
	if err != nil {
		return time.UTC
	}
	return zone
}

// zonedTime is a time, with its text in a schedule's zone. The script shows it in the reader's zone too.
type zonedTime struct {
	At            time.Time
	Text, Weekday string
}

// Zoned returns a time with its text in the schedule's zone.
func (s scheduleRow) Zoned(t time.Time) zonedTime {
	return zonedTime{t, t.In(s.zone).Format(show.ExactLayout), t.In(s.zone).Format("Mon")}
}

// Zone returns the name of the schedule's zone.
func (s scheduleRow) Zone() string { return s.zone.String() }

var scheduleListing = ui.Listing[client.Schedule]{
	Noun:   "schedule",
	Cursor: func(r client.Schedule) string { return r.Name },
	Columns: []ui.Column[client.Schedule]{
		ui.ByValue("name", func(r client.Schedule) string { return r.Name }),
		ui.ByValue("state", explain.ScheduleState),
		ui.ByTime("next", nextFire),
		ui.ByValue("fired", func(r client.Schedule) uint64 { return r.Fired }),
		ui.ByValue("missed", func(r client.Schedule) uint64 { return r.Missed }),
		ui.ByValue("failed", func(r client.Schedule) uint64 { return r.Failed }),
	},
}

// nextFire returns the zero time for a paused schedule.
func nextFire(s client.Schedule) time.Time {
	if s.Paused {
		return time.Time{}
	}
	return s.Next
}

func loadSchedules(v *ui.Visit) (any, error) {
	schedules, more, err := ui.Take(v.Client.SchedulesAfter(v.Ctx, v.Params.Get("prefix"), v.Params.Get("after"), client.Linearizable), ui.ListWindow)
	p := scheduleListing.Page(v, schedules, more)
	return ui.ListPage[scheduleRow]{Rows: ui.RowsOf(p.Rows, newScheduleRow), List: p.List}, err
}

type schedulePage struct {
	scheduleRow
	Settings explain.Facts
	Coming   []time.Time
	Fires    []fireRow // the newest first, as are the reports
	Reports  []fireRow
}

// scheduleAttribute names the schedule in the event of a fire.
const scheduleAttribute = "edrischedule"

// fireRow is a fire, or a report of fires that did not happen.
type fireRow struct {
	At         time.Time
	Status     show.Status
	Text, Link string
}

func loadSchedule(v *ui.Visit) (any, error) {
	s, err := v.Client.Schedule(v.Ctx, v.Params.Get("name"), client.Linearizable)
	if err != nil {
		return nil, err
	}
	v.Title = s.Name
	p := &schedulePage{scheduleRow: newScheduleRow(s), Settings: explain.ScheduleSettings(s.Spec)}
	if !s.Ended {
		if p.Coming, err = explain.NextTimes(v.Ctx, v.Client, s, timesShown); err != nil {
			return nil, err
		}
	}
	return p, cmp.Or(p.loadFires(v), p.loadReports(v))
}

// loadFires finds the runs or the events of the last fires. Fires that change keys leave no such trace.
func (p *schedulePage) loadFires(v *ui.Visit) error {
	do, want := p.Spec.Action, int(min(p.Fired, timesShown))
	if want == 0 || do.Keys != nil {
		return nil
	}
	if start := do.Start; start != nil {
		filter := fmt.Sprintf("type = %s and id prefix %s", explain.FilterText(start.Type), explain.FilterText(fmt.Sprintf("%s/%d/", p.Name, p.Incarnation)))
		if start.ID != "" {
			filter = "id = " + explain.FilterText(start.ID)
		}
		page, err := runs.FirstPage(v, filter, client.ListOptions{Page: want})
		for _, r := range page.Runs {
			if !r.ScheduledFor.IsZero() {
				p.Fires = append(p.Fires, fireRow{r.ScheduledFor, runs.NewRow(r).State, "run", runs.Link(r.RunID)})
			}
		}
		return err
	}
	q := client.Query{Stream: do.Stream, Type: do.Event.Type, Source: cmp.Or(do.Event.Source, scheduleSource), Since: p.Created, Reverse: true, Limit: firesSearched}
	for e, err := range v.ReadEvents(q) {
		if err != nil || len(p.Fires) == want {
			return ui.UnlessHidden(err)
		}
		if e.Origin == "" && e.Extensions[scheduleAttribute].String() == p.Name {
			_, rest, _ := strings.Cut(e.ID, "/")
			kind, _, _ := strings.Cut(rest, "/")
			p.Fires = append(p.Fires, fireRow{e.Time, show.Status{Text: kind, Tone: "good"}, "event", show.Link("event", "position", e.Position)})
		}
	}
	return nil
}

// loadReports reads the newest reports of fires that were skipped or missed, or that failed.
func (p *schedulePage) loadReports(v *ui.Visit) error {
	q := client.Query{Stream: "schedule/" + p.Name, Since: p.Created, Reverse: true, Limit: timesShown}
	for e, err := range v.ReadEvents(q) {
		if err != nil {
			return ui.UnlessHidden(err)
		}
		var report struct {
			Nominal, From, To time.Time
			Reason            string
			Count             uint64
		}
		kind, ok := strings.CutPrefix(e.Type, "edri.schedule.")
		if !ok || json.Unmarshal(e.Data, &report) != nil {
			continue
		}
		row := fireRow{cmp.Or(report.Nominal, report.From), show.Status{Text: kind, Tone: "warn"}, report.Reason, show.Link("event", "position", e.Position)}
		if kind == "failed" {
			row.Status.Tone = "bad"
		}
		if report.Count > 1 {
			row.Text = fmt.Sprintf("%s times, up to %s", show.Number(report.Count), p.Zoned(report.To).Text)
		}
		p.Reports = append(p.Reports, row)
	}
	return nil
}
