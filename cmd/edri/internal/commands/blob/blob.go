package blob

import (
	"context"
	"fmt"
	"iter"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/server/explain"
)

// Command returns the command `edri blob`.
func Command(a *app.App) *cobra.Command {
	cmd := &cobra.Command{Use: "blob", Short: "Store and read files of up to 1 GiB"}
	a.Group(cmd)
	cmd.AddCommand(putCommand(a), getCommand(a), listCommand(a), removeCommand(a), quotaCommand(a))
	return cmd
}

func listCommand(a *app.App) *cobra.Command {
	var limit uint64
	cmd := &cobra.Command{
		Use:   "ls [PREFIX]",
		Short: "List blobs",
		Long: `List the blobs whose ids begin with a prefix, or all blobs. Each row has the time of the
first put, the size in bytes, the lifetime and the id.`,
		Example: `  edri blob ls customer/c-3/
  edri blob ls -o json`,
		Args: cobra.MaximumNArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			prefix := ""
			if len(args) > 0 {
				prefix = args[0]
			}
			return app.WriteList(ctx, a, limit,
				func(ctx context.Context, c *client.Client) iter.Seq2[client.BlobInfo, error] {
					return c.Blobs(ctx, prefix)
				},
				fmt.Sprintf("%-24s  %10s  %-24s  %s", "CREATED", "BYTES", "EXPIRES", "ID"),
				func(row []byte, b client.BlobInfo) []byte {
					return fmt.Appendf(row, "%s  %10d  %-24s  %s", explain.Time(b.Created), b.Size, expiry(b), explain.Printable(b.ID))
				},
				func(b client.BlobInfo) any { return b },
			)
		}),
	}
	cmd.Flags().Uint64Var(&limit, "limit", 0, "maximum number of results; 0 for all")
	return cmd
}

func expiry(b client.BlobInfo) string {
	switch {
	case b.WithRun != "":
		return "with-run"
	case b.Expires.IsZero():
		return "never"
	}
	return explain.Time(b.Expires)
}

func removeCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:     "rm ID...",
		Aliases: []string{"delete"},
		Short:   "Delete blobs",
		Long: `Delete blobs for good. They leave the quota at once, and the nodes free their disk space
later. A blob that does not exist is no error.`,
		Example: `  edri blob ls reports/ -o jsonl | jq -r .id | xargs edri blob rm`,
		Args:    cobra.MinimumNArgs(1),
		RunE: a.Action(func(ctx context.Context, ids []string) error {
			for _, id := range ids {
				err := a.WithClient(ctx, func(ctx context.Context, c *client.Client) error { return c.DeleteBlob(ctx, id) })
				if err != nil {
					return err
				}
				if err := a.WriteDeleted("blob", id); err != nil {
					return err
				}
			}
			return nil
		}),
	}
}

func quotaCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use:   "quota [SIZE]",
		Short: "Show or set how much space blobs may use",
		Long: `Show the quota of blobs and its use, or set the quota. The default is 10GiB. Unfinished
uploads count too. Every node stores every blob, so each node's disk needs that much room.
A quota below the use deletes nothing, and refuses new blobs.`,
		Example: `  edri blob quota
  edri blob quota 50GiB`,
		Args: cobra.MaximumNArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			return a.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				if len(args) > 0 {
					if err := setQuota(ctx, c, args[0]); err != nil {
						return err
					}
				}
				u, err := c.BlobUsage(ctx)
				if err != nil {
					return err
				}
				return a.WriteDone(u, "%s and %s use %s of %s", plural.Count(int(u.Blobs), "blob"),
					plural.Count(int(u.Uploads), "unfinished upload"), output.Mebibytes(u.Bytes), event.FormatSize(u.Quota))
			})
		}),
	}
}

func setQuota(ctx context.Context, c *client.Client, size string) error {
	bytes, err := event.ParseSize(size)
	if err != nil {
		return event.Errorf(event.CodeInvalid, "quota %q: is not a size such as 500MiB or 10GiB", size)
	}
	return c.SetBlobQuota(ctx, bytes)
}
