package schedule

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/server/explain"
)

// Command returns the command `edri schedule`.
func Command(a *app.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "schedule",
		Aliases: []string{"schedules"},
		Short:   "Append events, send requests, change keys or start workflows on a schedule",
	}
	a.Group(cmd)
	cmd.AddCommand(
		createCommand(a), listCommand(a), showCommand(a), updateCommand(a), pauseCommand(a),
		resumeCommand(a), triggerCommand(a), backfillCommand(a), previewCommand(a),
		removeCommand(a),
	)
	return cmd
}

// scheduleJSON is a schedule as JSON; durations as Go writes them, counts that may be
// large as decimal strings.
type scheduleJSON struct {
	Name          string     `json:"name"`
	State         string     `json:"state"`
	Note          string     `json:"note,omitempty"`
	Actor         string     `json:"actor,omitempty"`
	PausedBy      string     `json:"paused_by,omitempty"`
	Cron          string     `json:"cron,omitempty"`
	Every         string     `json:"every,omitempty"`
	At            *time.Time `json:"at,omitempty"`
	Zone          string     `json:"zone,omitempty"`
	ExcludeDates  []string   `json:"exclude_dates,omitempty"`
	ExcludeCron   []string   `json:"exclude_cron,omitempty"`
	Jitter        string     `json:"jitter,omitempty"`
	Start         *time.Time `json:"start,omitempty"`
	End           *time.Time `json:"end,omitempty"`
	Limit         uint64     `json:"limit,omitempty,string"`
	Overlap       string     `json:"overlap"`
	CatchUp       string     `json:"catch_up"`
	CatchUpCap    int        `json:"catch_up_cap,omitempty"`
	CatchUpWindow string     `json:"catch_up_window,omitempty"`
	Description   string     `json:"description,omitempty"`
	Action        actionJSON `json:"action"`
	Incarnation   uint64     `json:"incarnation,string"`
	Revision      uint64     `json:"revision,string"`
	Created       time.Time  `json:"created"`
	Next          *time.Time `json:"next,omitempty"`
	Due           *time.Time `json:"due,omitempty"`
	Left          uint64     `json:"left,omitempty,string"`
	Fired         uint64     `json:"fired,string"`
	Skipped       uint64     `json:"skipped,string"`
	Missed        uint64     `json:"missed,string"`
	Late          uint64     `json:"late,string"`
	Failed        uint64     `json:"failed,string"`
	Running       int        `json:"running"`
	Buffered      int        `json:"buffered"`

	Backfills []backfillJSON `json:"backfills,omitempty"`
}

type backfillJSON struct {
	Batch   uint64    `json:"batch,string"`
	Through time.Time `json:"through"`
	To      time.Time `json:"to"`
}

type actionJSON struct {
	Do      string `json:"do"`
	Type    string `json:"type,omitempty"`
	Stream  string `json:"stream,omitempty"`
	Source  string `json:"source,omitempty"`
	Subject string `json:"subject,omitempty"`
	Data    string `json:"data,omitempty"`
	Timeout string `json:"timeout,omitempty"`
	// Of a run that is started.
	Workflow string `json:"workflow,omitempty"`
	Run      string `json:"run,omitempty"`
	Priority int    `json:"priority,omitempty"`
	// The conditions and steps of a transaction, in words.
	If   []string `json:"if,omitempty"`
	Then []string `json:"then,omitempty"`
	Else []string `json:"else,omitempty"`
}

func newActionJSON(a client.ScheduleAction) actionJSON {
	if s := a.Start; s != nil {
		return actionJSON{Do: explain.ScheduleAction(a), Workflow: s.Type, Run: s.ID, Priority: s.Priority, Data: string(s.Input), Timeout: durationText(s.Timeout)}
	}
	if t := a.Keys; t != nil {
		return actionJSON{Do: explain.ScheduleAction(a), If: texts(t.If), Then: texts(t.Then), Else: texts(t.Otherwise)}
	}
	e := a.Event
	return actionJSON{
		Do: explain.ScheduleAction(a), Type: e.Type, Stream: a.Stream, Source: e.Source, Subject: e.Subject,
		Data: string(e.Data), Timeout: durationText(a.Timeout),
	}
}

func newScheduleJSON(s client.Schedule) scheduleJSON {
	spec := s.Spec
	var backfills []backfillJSON
	for _, b := range s.Backfills {
		backfills = append(backfills, backfillJSON(b))
	}
	return scheduleJSON{
		Backfills: backfills,
		Name:      s.Name, State: explain.ScheduleState(s), Note: s.Note, Actor: s.Actor, PausedBy: s.PausedBy,
		Cron: spec.Cron, Every: durationText(spec.Every), At: output.TimeOrNil(spec.At), Zone: spec.Zone,
		ExcludeDates: spec.ExcludeDates, ExcludeCron: spec.ExcludeCron, Jitter: durationText(spec.Jitter),
		Start: output.TimeOrNil(spec.Start), End: output.TimeOrNil(spec.End), Limit: spec.Limit,
		Overlap: spec.Overlap.String(), CatchUp: spec.CatchUp.String(), CatchUpCap: spec.CatchUpCap,
		CatchUpWindow: durationText(spec.CatchUpWindow), Description: spec.Description,
		Action:      newActionJSON(spec.Action),
		Incarnation: s.Incarnation, Revision: s.Revision, Created: s.Created, Next: output.TimeOrNil(s.Next), Due: output.TimeOrNil(s.Due),
		Left: s.Left, Fired: s.Fired, Skipped: s.Skipped, Missed: s.Missed, Late: s.Late, Failed: s.Failed,
		Running: s.Running, Buffered: s.Buffered,
	}
}

// durationText is a duration as Go writes it, empty for none.
func durationText(d time.Duration) string {
	if d == 0 {
		return ""
	}
	return d.String()
}

// nextText is the next time of a schedule.
func nextText(s client.Schedule) string {
	if s.Next.IsZero() {
		return "-"
	}
	return explain.Time(s.Next)
}

// writeScheduleChanged writes a schedule after a change: a line for people, all of it
// for programs.
func writeScheduleChanged(a *app.App, s client.Schedule, text string) error {
	return a.WriteDone(newScheduleJSON(s), "%s", text)
}

// texts returns the text of each element of a list.
func texts[T fmt.Stringer](list []T) []string {
	var all []string
	for _, x := range list {
		all = append(all, x.String())
	}
	return all
}
