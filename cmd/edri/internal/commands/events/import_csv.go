package events

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/spf13/pflag"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/internal/importer"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/ui/explain"
	"github.com/edri-io/edri/internal/ui/table"
)

const importCSVHelp = `With --type or --type-column, FILE is CSV, and each row becomes an event. Preview the
result with --dry-run first. Numeric columns become JSON numbers, but if any value has
leading zeros, such as 00501, all values in its column stay strings. The command detects
the separator, the encoding and the header. If the file can be read in more than one way,
nothing is stored, and the error says how to resolve the ambiguity. Without --id-column,
each event's id is derived from the row number and the file's content (or the --producer
name, if you give one). Because these ids depend on row numbers, add new rows only at the
end of the file.`

// addCSVFlags returns a function that gives the options, or nil if none of the flags is set.
func addCSVFlags(to *pflag.FlagSet) func() *table.Options {
	var o table.Options
	flags := pflag.NewFlagSet("csv", pflag.ContinueOnError)
	flags.StringVar(&o.Type, "type", "", "CSV: type of all events")
	flags.StringVar(&o.Stream, "stream", "", "CSV: stream of all events, or the prefix for --stream-column; default the source")
	flags.StringVar(&o.Source, "source", "", "CSV: source of all events, within which ids are unique; default /import/TYPE, or /import with --type-column")
	flags.StringVar(&o.TypeColumn, "type-column", "", "CSV: column with each event's type")
	flags.StringVar(&o.StreamColumn, "stream-column", "", "CSV: column with each event's stream")
	flags.StringVar(&o.IDColumn, "id-column", "", "CSV: column with each event's id")
	flags.StringVar(&o.TimeColumn, "time-column", "", "CSV: column with each event's time")
	flags.StringVar(&o.Separator, "separator", "", "CSV: character between cells, or tab; default detected")
	flags.StringVar(&o.Encoding, "encoding", "", "CSV: encoding of a file that is neither UTF-8 nor UTF-16; default windows-1252")
	flags.UintVar(&o.HeaderLine, "header-line", 0, "CSV: number of the line with the columns' names; default detected")
	flags.StringSliceVar(&o.Columns, "columns", nil, "CSV: names of the columns of a file without a header")
	flags.BoolVar(&o.ShortRows, "short-rows", false, "CSV: take missing cells at a row's end as empty")
	flags.StringArrayVar(&o.Strings, "string", nil, "CSV: column whose cells stay strings; may be repeated")
	flags.StringArrayVar(&o.Nulls, "null", nil, "CSV: cell that means no value, such as ?; may be repeated")
	flags.StringVar(&o.Decimal, "decimal", "", "CSV: decimal mark, point or comma")
	flags.StringVar(&o.DateOrder, "date-order", "", "CSV: order in dates such as 01/02/2024: dmy, mdy or ymd")
	flags.StringVar(&o.Zone, "zone", "", "CSV: IANA time zone of times without an offset, such as UTC or Europe/Berlin")
	flags.StringVar(&o.TimeUnit, "time-unit", "", "CSV: unit of Unix times in --time-column: s, ms, us or ns")
	to.AddFlagSet(flags)
	return func() (given *table.Options) {
		flags.VisitAll(func(flag *pflag.Flag) {
			if flag.Changed {
				given = &o
			}
		})
		return given
	}
}

func previewImport(ctx context.Context, a *app.App, cfg importer.Config) error {
	cfg.Silence = a.Silence()
	cfg.Stdin, cfg.Note, cfg.Printable = a.Stdin, output.NewProgress(a.Stderr, true).Line, explain.Printable
	p, err := importer.DryRun(ctx, cfg)
	if err != nil {
		return err
	}
	if p.Bad > 0 {
		err = errors.New(event.FormatCount(p.Bad, "bad row"))
	}
	if a.Output != output.Text {
		return cmp.Or(a.WriteJSON(p), err)
	}
	out := output.NewTable(a.Stdout)
	fmt.Fprintln(out, "COLUMN\tTYPE")
	for _, c := range p.Columns {
		if c.Note != "" {
			c.Type += " (" + c.Note + ")"
		}
		fmt.Fprintf(out, "%s\t%s\n", explain.Printable(c.Name), c.Type)
	}
	if p.First != nil {
		fmt.Fprintf(out, "\nfirst event: %s\n", explain.Printable(string(p.First)))
	}
	fmt.Fprintf(out, "%s, %d bad; nothing was stored\n", event.FormatCount(p.Rows, "row"), p.Bad)
	return cmp.Or(output.WrapWrite(out.Flush()), err)
}
