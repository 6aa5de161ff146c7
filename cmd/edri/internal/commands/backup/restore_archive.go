package backup

import (
	"cmp"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/objects"
	"github.com/edri-io/edri/server/backups"
	"github.com/edri-io/edri/server/explain"
)

func archiveFlags(cmd *cobra.Command, o *backups.ArchiveOptions) {
	flags := cmd.Flags()
	flags.StringVar(&o.Place, "archive", "", "the archive: a directory, or s3://BUCKET/PREFIX?endpoint=URL")
	flags.StringVar(&o.SecretFile, "archive-secret", "", "a file with the bucket's keys, or 'aws' for this machine's role (default: the AWS_ variables)")
	flags.StringVar(&o.Epoch, "epoch", "", "which history to use if the archive has several; each restore starts a new history with its own id (epoch)")
}

// complete puts the arguments, the target and the defaults into the options.
func (f *restoreFlags) complete(args []string, hasTarget bool) error {
	o := &f.options
	if len(args) > 0 {
		o.Path, o.Earlier = args[0], args[1:]
	}
	if o.Archive.Place != "" {
		o.NodeID = cmp.Or(o.NodeID, "n1")
		o.RaftAdvertise = cmp.Or(o.RaftAdvertise, "127.0.0.1:7421")
	}
	if !hasTarget {
		return nil
	}
	position, err := strconv.ParseUint(f.at, 10, 64)
	if err != nil {
		o.AtTime, err = parseZonedTime("at", f.at, time.Now())
		return err
	}
	if position == 0 {
		return cli.Usagef("--at 0: positions begin at 1")
	}
	o.AtPosition = event.Position(position)
	return nil
}

// parseZonedTime is ParseWhen, but refuses a time whose meaning depends on the zone.
func parseZonedTime(flag, s string, now time.Time) (time.Time, error) {
	if clock, ok := strings.CutSuffix(s, " UTC"); ok { // as the console shows it
		s = clock + "Z"
	}
	if at, err := time.Parse("2006-01-02T15:04:05-0700", s); err == nil { // as date +%FT%T%z prints it
		s = at.Format(time.RFC3339Nano)
	}
	inUTC, err := event.ParseAheadIn(s, now, time.UTC)
	if err != nil {
		return time.Time{}, cli.Usagef("--%s %q: give a time such as 2026-12-18T14:31:00Z, how long ago such as 10m, or a position", flag, s)
	}
	if elsewhere, _ := event.ParseAheadIn(s, now, time.FixedZone("", 3600)); !elsewhere.Equal(inUTC) {
		return time.Time{}, cli.Usagef("--%s %q has no time zone; write %s for UTC, or end with an offset such as +01:00", flag, s, inUTC.Format(time.RFC3339Nano))
	}
	return flagvalue.ParseWhen(flag, s, now)
}

// writeReplayed writes two rows of a table.
func writeReplayed(table io.Writer, r *backups.Replayed) {
	fmt.Fprintf(table, "as of\t%s, position %d\n", r.Time.Format(time.RFC3339Nano), r.Position)
	fmt.Fprintf(table, "replayed\t%d events after the base, %d state hashes agree\n", r.Events, r.Hashes)
}

// noteEndpoint names the S3 server that this command is about to read, if the place is a bucket.
func noteEndpoint(a *app.App, place string, quiet bool) {
	if endpoint := objects.Endpoint(place, objects.FromEnvironment()); endpoint != "" && !quiet {
		a.Note("Reading the archive from " + explain.Printable(endpoint) + ".")
	}
	warnOfEndpoint(a, place)
}

func warnOfEndpoint(a *app.App, place string) {
	if warning := objects.EndpointWarning(place); warning != "" {
		a.WarnOperator(warning)
	}
}
