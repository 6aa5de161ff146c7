package complete

import (
	"context"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/internal/base/priorwrites"
	"github.com/edri-io/edri/server/explain"
)

const (
	// CompletionTimeout is how long the Tab key may block a shell, unless --timeout is given.
	CompletionTimeout = time.Second
	maxCompletions    = 1000
)

// A lister returns the names of one kind that have a prefix. Its reads are stale, so that it
// works without a leader.
type lister func(ctx context.Context, c *client.Client, prefix string) []string

// argumentListers complete a command's first argument. The key is the command's group and
// the argument's name in the usage line.
var argumentListers = map[string]lister{
	"bucket NAME":        bucketNames,
	"links NAME":         linkNames,
	"queues NAME":        queueNames,
	"schedule NAME":      scheduleNames,
	"streams STREAM":     streamNames,
	"subscriptions NAME": subscriptionNames,
	"workflow RUN":       runNames,
	"workflow TYPE":      workflowNames,
	"workflow WORKFLOW":  workflowNames,
}

// flagListers complete the flags with these names, in every command.
var flagListers = map[string]lister{
	"bucket":             bucketNames,
	"dead-letter-stream": streamNames,
	"run-id":             runNames,
	"start-workflow":     workflowNames,
	"stream":             streamNames,
	"subscription":       subscriptionNames,
	"with-run":           runNames,
}

// Register lets a shell complete the names in the flags and the first argument of cmd.
func Register(a *app.App, cmd *cobra.Command) {
	for flag, list := range flagListers {
		if cmd.Flags().Lookup(flag) != nil {
			_ = cmd.RegisterFlagCompletionFunc(flag, completeNames(a, list)) // the flag is there
		}
	}
	words := strings.Fields(cmd.Use)
	if len(words) < 2 {
		return
	}
	argument := cmd.Parent().Name() + " " + strings.Trim(words[1], "[]{")
	switch list, ok := argumentListers[argument]; {
	case cmd.Name() == "create" || cmd.Name() == "add": // the name is a new one
		cmd.ValidArgsFunction = cobra.NoFileCompletions
	case argument == "context NAME":
		cmd.ValidArgsFunction = firstArgument(a.CompleteContexts)
	case ok:
		cmd.ValidArgsFunction = firstArgument(completeNames(a, list))
	}
}

// Runs completes the ids of workflow runs.
func Runs(a *app.App) cobra.CompletionFunc { return completeNames(a, runNames) }

func firstArgument(complete cobra.CompletionFunc) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		filterReplacesIt := strings.Contains(cmd.Use, "| --filter") && cmd.Flags().Changed("filter")
		if len(args) > 0 || filterReplacesIt {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return complete(cmd, args, prefix)
	}
}

// completeNames asks the cluster that the command itself would call. It prints no errors,
// because they would land in the middle of the line that the person is typing.
func completeNames(a *app.App, list lister) cobra.CompletionFunc {
	return func(cmd *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
		a.Flags = cmd.Flags()
		timeout := CompletionTimeout
		if a.Flags.Changed("timeout") {
			timeout = a.Timeout
		}
		c, err := a.Connect(timeout)
		if err != nil {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		defer c.Close()
		ctx, cancel := context.WithTimeout(a.Ctx, timeout)
		defer cancel()
		// Other people choose the names, and the shell writes them to the terminal as they are.
		names := slices.DeleteFunc(list(ctx, c, prefix), func(name string) bool { return explain.Printable(name) != name })
		slices.Sort(names)
		return slices.Compact(names), cobra.ShellCompDirectiveNoFileComp
	}
}

func bucketNames(ctx context.Context, c *client.Client, prefix string) []string {
	return firstNames(c.Buckets(ctx, prefix, client.KeyReadOptions{Stale: true}), func(b client.BucketInfo) string { return b.Name })
}

func linkNames(ctx context.Context, c *client.Client, prefix string) []string {
	links, _, _ := c.Links(ctx) // none after an error
	var names []string
	for _, l := range links {
		if strings.HasPrefix(l.Name, prefix) {
			names = append(names, l.Name)
		}
	}
	return names
}

func queueNames(ctx context.Context, c *client.Client, prefix string) (names []string) {
	queues, _ := c.Queues(ctx) // none after an error
	for _, q := range queues {
		if strings.HasPrefix(q.Name, prefix) {
			names = append(names, q.Name)
		}
	}
	return names
}

func scheduleNames(ctx context.Context, c *client.Client, prefix string) []string {
	return firstNames(c.Schedules(ctx, prefix, client.AllowStale), func(s client.Schedule) string { return s.Name })
}

func streamNames(ctx context.Context, c *client.Client, prefix string) []string {
	return firstNames(c.Streams(priorwrites.Assume(ctx), prefix), func(s client.Stream) string { return s.Name })
}

func subscriptionNames(ctx context.Context, c *client.Client, prefix string) []string {
	return firstNames(c.Subscriptions(ctx, prefix, client.AllowStale), func(s client.SubscriptionInfo) string { return s.Name })
}

func runNames(ctx context.Context, c *client.Client, prefix string) []string {
	filter := ""
	if prefix != "" {
		filter = "id prefix " + explain.FilterText(prefix)
	}
	return firstNames(c.ListRuns(ctx, filter, client.ListOptions{Consistency: client.AllowStale}), func(r client.Run) string { return r.ID })
}

func workflowNames(ctx context.Context, c *client.Client, prefix string) []string {
	definitions, _ := c.Definitions(ctx) // none after an error
	var names []string
	for _, d := range definitions {
		if strings.HasPrefix(d.Name, prefix) {
			names = append(names, d.Name)
		}
	}
	return names
}

// firstNames returns the names of up to maxCompletions items. An error ends the list.
func firstNames[T any](items iter.Seq2[T, error], name func(T) string) []string {
	var names []string
	for item, err := range items {
		if err != nil {
			break
		}
		if names = append(names, name(item)); len(names) == maxCompletions {
			break
		}
	}
	return names
}
