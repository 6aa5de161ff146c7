package flagvalue

import (
	"errors"
	"slices"
	"strconv"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/server/explain"
)

// ParseConsistency parses the value of --consistency.
func ParseConsistency(s string) (client.Consistency, error) {
	switch s {
	case "stale":
		return client.AllowStale, nil
	case "linearizable":
		return client.Linearizable, nil
	}
	return 0, cli.Usagef("--consistency %q: must be linearizable or stale", s)
}

// EventConsistencyUsage describes --consistency for reads of events.
const EventConsistencyUsage = "auto (sees every acknowledged write, but waits at most 1s for that), linearizable (needs a quorum) or stale (may lag behind)"

// HasAutoConsistency reports whether --consistency is "auto". Such a command reads with priorwrites.Assume.
func HasAutoConsistency(flags *pflag.FlagSet) bool {
	f := flags.Lookup("consistency")
	return f != nil && f.Value.String() == "auto"
}

// ParseEventConsistency is like ParseConsistency, but also accepts "auto", which gives no consistency.
func ParseEventConsistency(s string) (client.Consistency, error) {
	if s == "auto" {
		return 0, nil
	}
	c, err := ParseConsistency(s)
	if err != nil {
		return c, cli.Usagef("--consistency %q: must be auto, linearizable or stale", s)
	}
	return c, nil
}

// ParsePosition parses an event position. what is the name of the flag or argument, for the error.
func ParsePosition(what, s string) (event.Position, error) {
	n, err := strconv.ParseUint(s, 10, 64)
	if err != nil || n == 0 {
		return 0, cli.Usagef("%s %q: is not a position: 1, 2, 3 and so on", what, s)
	}
	return event.Position(n), nil
}

// flagError is the usage error of a flag whose value was refused by a message that begins
// with the value.
func flagError(flag string, err error) error {
	if refused, ok := errors.AsType[*event.Error](err); ok {
		return cli.Usagef("--%s %s", flag, refused.Message)
	}
	return cli.Usagef("--%s %w", flag, err)
}

const defaultBucket = "default"

// RegisterBucket adds the flag --bucket.
func RegisterBucket(flags *pflag.FlagSet, bucket *string) {
	flags.StringVarP(bucket, "bucket", "b", defaultBucket, "the bucket of the keys")
}

// RegisterStart registers the flag that says where to begin.
func RegisterStart(cmd *cobra.Command, start *string, flag, standard, usage string) {
	cmd.Flags().StringVar(start, flag, standard, usage+": first, now, a position, a commit time such as 2026-12-18, or how long ago, such as 1d")
	_ = cmd.RegisterFlagCompletionFunc(flag, cobra.FixedCompletions([]string{"first", "now"}, cobra.ShellCompDirectiveNoFileComp)) // the flag is there
}

// ParseStart parses the value of a flag that RegisterStart has added.
func ParseStart(flag, s string) (managers.Start, error) {
	start, err := explain.ParseStart(s)
	if err != nil {
		return start, flagError(flag, err)
	}
	return start, nil
}

// ParsePositions parses arguments that are event positions.
func ParsePositions(args []string) (positions []event.Position, err error) {
	for _, arg := range args {
		p, err := ParsePosition("position", arg)
		if err != nil {
			return nil, err
		}
		positions = append(positions, p)
	}
	return positions, nil
}

// NeedsChange refuses an update that has none of its own flags, but for those that only state a condition.
func NeedsChange(cmd *cobra.Command, conditions ...string) error {
	changes := false
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) { changes = changes || f.Changed && !slices.Contains(conditions, f.Name) })
	if !changes {
		return cli.Usagef("nothing to change")
	}
	return nil
}

// CheckPriority checks the value of --priority. Zero means that the flag was not given.
func CheckPriority(priority int) error {
	if priority < 0 || priority > 5 {
		return cli.Usagef("--priority %d: must be 1 to 5", priority)
	}
	return nil
}
