package client

import (
	"context"
	"strconv"
	"strings"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/internal/base/warnings"
)

// cronValues has the number of values in each field of a cron expression with seconds.
var cronValues = []int{60, 60, 24, 31, 12, 7}

// checkSchedule warns of settings that probably make a schedule fire more or less often than intended, and returns
// the error for a mistake. was is nil for a new schedule. The command line shows these warnings too, and uses their
// attributes.
func (c *Client) checkSchedule(ctx context.Context, name string, s ScheduleSpec, was *edriv1.Schedule) error {
	warn := func(w warnings.Warning, reason string, args ...any) {
		c.urgent.Warn(w, "a schedule may fire more or less often than you mean", append([]any{"schedule", name, "reason", reason}, args...)...)
	}
	skips := (s.Action.Request || s.Action.Start != nil) && s.Overlap != OverlapBufferAll && s.Overlap != OverlapAllow
	if skips && s.CatchUp == CatchUpAll {
		warn(warnings.CatchUpSkipped, warnings.CatchUpSkipped.Text)
	}
	if skips && s.Every != 0 && s.Jitter > s.Every {
		warn(warnings.JitterSkipsFires, "Jitter is longer than Every, so fires overlap and some are skipped: use OverlapBufferAll")
	}
	switch oldLimit := was.GetSpec().GetLimit(); {
	case s.Limit == 0:
	case s.Limit != oldLimit && was.GetFired() > 0:
		warn(warnings.ScheduleLimitRestarts, warnings.ScheduleLimitRestarts.Text, "limit", s.Limit, "fired", was.GetFired())
	case s.Limit == oldLimit && was.GetLeft() == 0:
		warn(warnings.ScheduleEnded, "the schedule has reached its Limit")
	}
	if !s.End.IsZero() && s.End.Before(time.Now()) {
		warn(warnings.ScheduleEnded, "the schedule's End has passed")
	}
	if start := s.Action.Start; start != nil && start.Signal != nil {
		if err := lossless.Refusal(c.defaults(ctx), start.Signal.Input); err != nil {
			return err
		}
	}
	return c.checkCronSteps(ctx, s)
}

// checkCronSteps reports the steps that exceed their field, such as */90 for the minutes.
func (c *Client) checkCronSteps(ctx context.Context, s ScheduleSpec) error {
	for _, expression := range append([]string{s.Cron}, s.ExcludeCron...) {
		fields := strings.Fields(expression)
		if len(fields) != 5 && len(fields) != 6 {
			continue // a descriptor, or an expression that the cluster refuses
		}
		for i, values := range cronValues[len(cronValues)-len(fields):] {
			for item := range strings.SplitSeq(fields[i], ",") {
				_, text, _ := strings.Cut(item, "/")
				if step, err := strconv.Atoi(text); err != nil || step <= values {
					continue
				}
				w := warnings.CronStepTooLarge
				if err := c.reporter(ctx).Warn(w, w.Text, "cron", expression, "item", item, "step", text, "values", values); err != nil {
					return err
				}
			}
		}
	}
	return nil
}
