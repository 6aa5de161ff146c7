package subscriptions

import (
	"github.com/spf13/pflag"

	"github.com/edri-io/edri/event"
)

// registerTarget registers the flags of a subscription's target.
func registerTarget(flags *pflag.FlagSet, t *event.Target) {
	flags.StringVar(&t.Push, "push", "", "let the nodes post each event to this URL")
	flags.StringVar(&t.Secret, "secret", "", "sign pushes with the key in this file of each node's secrets directory")
	flags.StringVar(&t.Headers, "headers", "", "file in each node's secrets directory with HTTP headers to add to each push, such as Authorization")
	flags.BoolVar(&t.Binary, "binary", false, "push the data as the body and the attributes as headers; not with --secret")
	flags.StringVar(&t.StartWorkflow, "start-workflow", "", "start a run of this workflow with each event's data")
	flags.StringVar(&t.Signal, "signal", "", "send each event's data to a run as this signal; with --start-workflow, start the run if needed")
	flags.StringVar(&t.RunID, "run-id", "", "the part of each event that gives the workflow run's id: partitionkey, stream, subject, or a JSON pointer into the data")
}

// mergeTarget changes a subscription's target as the flags say, and reports whether one was given.
// Without such a flag the target becomes nil, so that the cluster keeps it and its maker.
func mergeTarget(flags *pflag.FlagSet, given event.Target, s *event.Subscription) (changed bool) {
	var t event.Target
	if s.Target != nil {
		t = *s.Target
	}
	ordersByRun := t.Signal != "" && s.OrderingKey == t.RunID && !flags.Changed("ordering-key")
	set := func(flag string, to *string, value string) {
		if flags.Changed(flag) {
			*to, changed = value, true
		}
	}
	set("push", &t.Push, given.Push)
	set("start-workflow", &t.StartWorkflow, given.StartWorkflow)
	set("signal", &t.Signal, given.Signal)
	if t.Push == "" { // these go with the settings that they belong to
		t.Secret, t.Headers, t.Binary = "", "", false
	}
	if t.StartWorkflow == "" && t.Signal == "" {
		t.RunID = ""
	}
	set("secret", &t.Secret, given.Secret)
	set("headers", &t.Headers, given.Headers)
	set("run-id", &t.RunID, given.RunID)
	if flags.Changed("binary") {
		t.Binary, changed = given.Binary, true
	}
	s.Target = nil
	if changed {
		t.Maker, s.Target = "", &t // even the same URL again makes the caller the maker
	}
	if ordersByRun && t.Signal != "" {
		s.OrderingKey = t.RunID
	}
	return changed
}

// makerWarnings says if a subscription has come to act with another principal's permissions.
func makerWarnings(before, after *event.Target) (warnings []string) {
	if before == nil || after == nil {
		return nil
	}
	if before.Maker != "" && after.Maker != "" && before.Maker != after.Maker {
		warnings = append(warnings, "the subscription now acts with the permissions of "+after.Maker+
			"; to undo that, repeat this command as "+before.Maker)
	}
	return warnings
}
