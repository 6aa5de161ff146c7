package schedule

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/edri/internal/payload"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/internal/base/zones"
	"github.com/edri-io/edri/server/explain"
)

func previewCommand(a *app.App) *cobra.Command {
	var f timesFlags
	var count int
	var after string
	cmd := &cobra.Command{
		Use:   "preview [NAME]",
		Short: "Show the next times of a schedule, or try out --cron, --every or --at",
		Example: `  edri schedule preview report --count 5
  edri schedule preview --cron '30 2 * * *' --zone Europe/Berlin --after 2026-03-27`,
		Args: cobra.MaximumNArgs(1),
	}
	cmd.RunE = a.Action(func(ctx context.Context, args []string) error {
		if (len(args) == 1) == f.given() {
			return cli.Usagef("give either a schedule's name or one of --cron, --every and --at")
		}
		from, err := flagvalue.ParseAheadIn("after", after, time.Now(), f.spec.Zone)
		if err != nil {
			return err
		}
		// A preview needs some action; it does not matter which.
		spec := client.ScheduleSpec{Action: client.ScheduleAction{Event: event.Event{Type: "preview", Source: payload.DefaultSource}}}
		if err := f.change(cmd, &spec); err != nil {
			return err
		}
		return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
			var times []time.Time
			if len(args) == 1 {
				times, err = c.PreviewSchedule(ctx, args[0], from, count)
			} else {
				times, err = c.PreviewSpec(ctx, spec, from, count)
			}
			if err != nil {
				return err
			}
			if len(args) == 1 {
				if s, err := c.Schedule(ctx, args[0], client.Linearizable); err == nil && s.Spec.Limit != 0 && s.Left < uint64(len(times)) {
					a.Warn(warnings.ScheduleEnded, "the schedule's limit allows only "+plural.Count(int(s.Left), "more fire"))
				}
			}
			return writeTimes(a, times, spec.Zone)
		})
	})
	f.register(cmd)
	cmd.Flags().IntVar(&count, "count", 10, "number of times to show, 1 to 1,000")
	cmd.Flags().StringVar(&after, "after", "", "show times after this one, in the format of --at; default now")
	return cmd
}

// writeNextTimes writes for people the next three times of a schedule that was changed. If
// they cannot be read, that is no failure: the change is made.
func writeNextTimes(ctx context.Context, a *app.App, c *client.Client, s client.Schedule) error {
	if a.Output != output.Text || s.Paused {
		return nil
	}
	times, err := explain.NextTimes(ctx, c, s, 3)
	if err != nil {
		a.Note("cannot show the next times: " + err.Error())
		return nil
	}
	if len(times) == 0 {
		_, err := fmt.Fprintln(a.Stdout, "it has no times left")
		return output.WrapWrite(err)
	}
	if _, err := fmt.Fprintln(a.Stdout, "next times:"); err != nil {
		return output.WrapWrite(err)
	}
	return writeTimes(a, times, s.Spec.Zone)
}

// writeTimes writes times, for people also as the local time in the zone.
func writeTimes(a *app.App, times []time.Time, zone string) error {
	location, err := zones.Load(zone)
	if err != nil {
		location = time.UTC // the server knows it, this machine does not
	}
	out := output.NewListWriter(a.Stdout, a.Output)
	for _, t := range times {
		err := out.Item(
			func(b []byte) ([]byte, error) {
				b = append(b, explain.Time(t)...)
				if zone != "" {
					b = append(append(b, "  "...), t.In(location).Format("Mon 2006-01-02 15:04:05 MST")...)
				}
				return b, nil
			},
			func(b []byte) ([]byte, error) { return output.AppendJSONLine(b, t) },
		)
		if err != nil {
			return err
		}
	}
	return out.Close()
}
