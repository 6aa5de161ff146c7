package events

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/export"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/server/explain"
)

const exportRepairHelp = `

With --repair, the command fixes previously exported files instead of exporting events,
and does not connect to the cluster. Releases before 0.6.0 wrote an incorrect Parquet page
index, which makes filtered Spark queries miss rows. The repair removes that index from
the files in DEST. File names and rows do not change. If the repair is interrupted, run it
again.`

func repairExport(ctx context.Context, a *app.App, cmd *cobra.Command, place string) (err error) {
	cmd.LocalFlags().VisitAll(func(flag *pflag.Flag) {
		if flag.Changed && flag.Name != "repair" {
			err = cli.Usagef("--repair exports nothing, so it does not take --%s", flag.Name)
		}
	})
	if err != nil {
		return err
	}
	store, err := openDestination(place)
	if err != nil {
		return err
	}
	var done struct {
		Files    int `json:"files"`
		Repaired int `json:"repaired"`
	}
	done.Files, err = export.Repair(ctx, store, func(name string, err error) {
		if err != nil {
			a.WarnOperator(fmt.Sprintf("%s: %v", name, err))
			return
		}
		done.Repaired++
		a.Note("repaired " + explain.Printable(name))
	})
	if err != nil {
		return err
	}
	return a.WriteDone(done, "checked %s, repaired %d", plural.Count(done.Files, "file"), done.Repaired)
}
