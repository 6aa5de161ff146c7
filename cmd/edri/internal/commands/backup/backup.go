package backup

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/server/backups"
	"github.com/edri-io/edri/server/config"
	"github.com/edri-io/edri/server/explain"
)

// defaultRate costs a cluster under full load about 7% of its appends, and twice the rate costs 11%.
const defaultRate = "32MiB"

type backupFlags struct {
	since   string
	keyFile string
	rate    string
	quiet   bool
	stale   bool
}

// Command returns the command `edri backup`.
func Command(a *app.App) *cobra.Command {
	var f backupFlags
	cmd := &cobra.Command{
		Use:   "backup FILE",
		Short: "Back up a running cluster",
		Long: `Write a consistent backup of the cluster's state and event history to FILE, which must not
exist. Any node can serve the backup; a follower is usually the least busy. During the
backup, the cluster keeps accepting writes and deleting expired events. FILE appears only
after the backup is complete, synced and verified.

With --since EARLIER, the backup is incremental. EARLIER is the file of a previous backup.
The new backup leaves out the event files (segments) that are already in EARLIER or in its
chain of older backups. To restore an incremental backup, you need the whole chain of
backup files.`,
		Example: `  edri backup sunday.edri
  edri backup monday.edri --since sunday.edri
  edri backup verify monday.edri
  edri restore monday.edri sunday.edri --data-dir /var/lib/edri --node-id n1 --raft-advertise 10.0.0.1:7421`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) > 1 { // only verify takes more
				return cli.UnknownCommand(cmd, args[0])
			}
			return cobra.ExactArgs(1)(cmd, args)
		},
		RunE: a.Action(func(ctx context.Context, args []string) error { return backup(ctx, a, args[0], f) }),
	}
	cmd.Flags().StringVar(&f.since, "since", "", "make an incremental backup that builds on this earlier backup")
	cmd.Flags().BoolVar(&f.stale, "stale", false, "back up the node's own data, even without a leader; the latest acknowledged writes may be missing")
	f.register(cmd)
	cmd.AddCommand(verifyCommand(a))
	return cmd
}

func (f *backupFlags) register(cmd *cobra.Command) {
	keyFileFlag(cmd, &f.keyFile)
	cmd.Flags().StringVar(&f.rate, "rate", defaultRate, "maximum bytes read per second, to limit the load on the disk; 0 for no limit")
	cmd.Flags().BoolVar(&f.quiet, "quiet", false, "do not show progress")
}

func verifyCommand(a *app.App) *cobra.Command {
	f := backupFlags{}
	cmd := &cobra.Command{
		Use:   "verify FILE...",
		Short: "Check backups for damage",
		Long: `Check each backup FILE for corruption, by verifying the structure of its database and the
checksums of its rows and event files. Also check that the backup's event history has no
gaps. No server is needed. The exit code is 11 if anything is damaged.

To write a backup to a file named verify, run 'edri backup ./verify'.`,
		Example: `  edri backup verify sunday.edri monday.edri`,
		Args:    cobra.MinimumNArgs(1),
		RunE:    a.Action(func(ctx context.Context, args []string) error { return verifyBackups(ctx, a, args, f) }),
	}
	f.rate = "0"
	f.register(cmd)
	cmd.Flags().Lookup("rate").DefValue = "0"
	return cmd
}

func (f *backupFlags) parseRate() (int64, error) {
	rate, err := config.ParseRate(f.rate)
	if err != nil {
		return 0, cli.Usagef("--rate: %w", err)
	}
	return rate, nil
}

func backup(ctx context.Context, a *app.App, path string, f backupFlags) error {
	rate, err := f.parseRate()
	if err != nil {
		return err
	}
	c, err := a.Connect(a.Timeout)
	if err != nil {
		return err
	}
	defer c.Close()
	p := newByteProgress(a.Stderr, f.quiet)
	info, err := backups.Take(ctx, c, backups.Options{
		Path: path, Since: f.since, Rate: rate, Stale: f.stale, KeyFile: f.keyFile,
		Progress: func(received, checked int64) { p.received.Store(received); p.checked.Store(checked) },
	})
	p.stop()
	if err != nil {
		return err
	}
	return writeBackup(a, info, nil)
}

func verifyBackups(ctx context.Context, a *app.App, paths []string, f backupFlags) error {
	rate, err := f.parseRate()
	if err != nil {
		return err
	}
	var failed error
	for _, path := range paths {
		p := newByteProgress(a.Stderr, f.quiet)
		info, err := backups.Verify(ctx, path, backups.VerifyOptions{Rate: rate, KeyFile: f.keyFile, Progress: p.checked.Store})
		p.stop()
		if err != nil && info.ID == "" {
			return err
		}
		if err != nil && failed == nil {
			failed = err
		}
		if err := writeBackup(a, info, err); err != nil {
			return err
		}
	}
	return failed
}

// backupOutput is a backup as JSON.
type backupOutput struct {
	backups.Info
	Sound   bool             `json:"sound"`
	Damaged []backups.Damage `json:"damaged,omitempty"`
}

// writeBackup shows a backup that was checked, with the result.
func writeBackup(a *app.App, info backups.Info, found error) error {
	if a.Output != output.Text {
		return a.WriteJSON(backupOutput{info, found == nil, damagedParts(found)})
	}
	table := output.NewTable(a.Stdout)
	fmt.Fprintf(table, "backup\t%s\n", explain.Printable(info.Path))
	fmt.Fprintf(table, "id\t%s\n", info.ID)
	fmt.Fprintf(table, "taken\t%s of node %s\n", info.Created.Format(time.RFC3339), explain.Printable(info.Node))
	fmt.Fprintf(table, "epoch\t%s\n", info.Epoch)
	fmt.Fprintf(table, "positions\t%d to %d, applied index %d\n", info.First, info.Last, info.Index)
	fmt.Fprintf(table, "size\t%s, %d of %d segments\n", output.Mebibytes(info.Bytes), info.Here, info.Segments)
	if len(info.Since) > 0 {
		fmt.Fprintf(table, "needs\t%s\n", explain.Printable(strings.Join(info.Since, ", ")))
	}
	for _, d := range damagedParts(found) {
		fmt.Fprintf(table, "damaged\t%s: %s\n", explain.Printable(d.Part), explain.Printable(d.Reason))
	}
	if found == nil {
		fmt.Fprintf(table, "checked\tsound\n")
	}
	return output.WrapWrite(table.Flush())
}

// damagedParts are the parts that an error names as damaged.
func damagedParts(err error) []backups.Damage {
	if damage, ok := errors.AsType[*backups.DamageError](err); ok {
		return damage.Parts
	}
	return nil
}
