package producers

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/edri/internal/importer"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/explain"
)

// Command returns the command `edri producers`.
func Command(a *app.App) *cobra.Command {
	cmd := &cobra.Command{Use: "producers", Short: "List and delete the producer names of imports"}
	a.Group(cmd)
	cmd.AddCommand(listCommand(a), removeCommand(a))
	return cmd
}

// producerJSON is a producer as JSON.
type producerJSON struct {
	Name     string    `json:"name"`
	LastLine uint64    `json:"last_line,string"`
	LastUsed time.Time `json:"last_used"`
}

func listCommand(a *app.App) *cobra.Command {
	var prefix string
	var limit uint64
	cmd := &cobra.Command{
		Use:   "ls",
		Short: "List the producer names of imports",
		Long: `List the producer names under which the cluster saves the progress of imports. Each row
has the time of last use, the last processed line and the name.`,
		Example: `  edri producers ls
  edri producers ls --prefix import-sha256-`,
		Args: cobra.NoArgs,
		RunE: a.Action(func(ctx context.Context, _ []string) error { return listProducers(ctx, a, prefix, limit) }),
	}
	flagvalue.SelectVar(cmd.Flags(), &prefix, "prefix", "only names with this prefix")
	cmd.Flags().Uint64Var(&limit, "limit", 0, "maximum number of results; 0 for all")
	return cmd
}

func listProducers(ctx context.Context, a *app.App, prefix string, limit uint64) error {
	return app.WriteList(ctx, a, limit,
		func(ctx context.Context, c *client.Client) iter.Seq2[client.ProducerInfo, error] {
			return c.Producers(ctx, prefix, client.Linearizable)
		},
		fmt.Sprintf("%-24s  %10s  %s", "LAST USED", "LINE", "NAME"),
		func(b []byte, p client.ProducerInfo) []byte {
			return fmt.Appendf(b, "%s  %10d  %s", explain.Time(p.Used), importer.LineOf(p.Last), explain.Printable(p.Name))
		},
		func(p client.ProducerInfo) any { return producerJSON{p.Name, importer.LineOf(p.Last), p.Used} },
	)
}

func removeCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:   "rm NAME...",
		Short: "Delete the producer names of finished imports",
		Long: `Delete producer names. The cluster forgets the progress of these imports. Their events
stay.

If you import the same input again, the import starts at line 1. Events that retention or
a purge has deleted are imported again. Events that still exist are not stored twice. The
exception is a CSV file without ids that has grown or changed: all of its rows are stored
again.

If you delete the producer name of a running import, the import continues and creates the
name again. If a Go program is using the deleted name through client.Producer, the program
gets the error "session_expired". If that program starts again at its first event, old
events can be stored twice.`,
		Example: `  edri producers rm journal
  edri producers ls --prefix import-sha256- | awk '$1 < "2026-01-01" {print $3}' | xargs edri producers rm`,
		Args: cobra.MinimumNArgs(1),
		RunE: a.Action(func(ctx context.Context, names []string) error {
			return removeProducers(ctx, a, names)
		}),
	}
}

// removeProducers goes on after names that are not there: a repeat deletes the others.
func removeProducers(ctx context.Context, a *app.App, names []string) error {
	var missing error
	for _, name := range names {
		err := a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
			if err := c.DeleteProducer(ctx, name); err != nil {
				return err
			}
			return a.WriteDeleted("producer", name)
		})
		switch {
		case event.CodeOf(err) == event.CodeNotFound:
			missing = errors.Join(missing, err)
		case err != nil:
			return err
		}
	}
	return missing
}
