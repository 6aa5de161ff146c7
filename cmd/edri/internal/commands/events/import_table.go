package events

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/spf13/pflag"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/importer"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/edri/internal/table"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/server/explain"
)

const importTableHelp = `With --type or --type-column, FILE has rows, and each row becomes an event. The rows are CSV
or plain JSON records, one on each line or in an array. Preview the result with --dry-run
first. Without --id-column, each event's id is derived from the row number and the file's
content (or the --producer name, if you give one). Because these ids depend on row numbers,
add new rows only at the end of the file.

A JSON record becomes the event's data as it is. In the flags, a column is a path such as
actor.login.

In CSV, numeric columns become JSON numbers, but if any value has leading zeros, such as
00501, all values in its column stay strings. --number also makes numbers of amounts such
as $103.00. The command finds the separator and the header.

The command reads all rows before it stores the first, and never guesses. If the file can
be read in more than one way, nothing is stored, and the error names all flags that the
file needs. A column that is stored as strings stays strings. Any other change of a
column's type needs --accept-change. A file without ids that has rows of an earlier import
needs --new-rows, unless it only continues that import.`

// addTableFlags returns a function that gives the options, or nil if none of the flags is set.
func addTableFlags(to *pflag.FlagSet) func() *table.Options {
	var o table.Options
	flags := pflag.NewFlagSet("table", pflag.ContinueOnError)
	flags.StringVar(&o.Type, "type", "", "rows: type of all events")
	flags.StringVar(&o.Stream, "stream", "", "rows: stream of all events, or the prefix for --stream-column; default the subject, or else the source")
	flags.StringVar(&o.Source, "source", "", "rows: source of all events, within which ids are unique; default /import/TYPE, or /import with --type-column")
	flags.StringVar(&o.TypeColumn, "type-column", "", "rows: column with each event's type")
	flags.StringVar(&o.StreamColumn, "stream-column", "", "rows: column with each event's stream")
	flags.StringVar(&o.IDColumn, "id-column", "", "rows: column with each event's id")
	flags.StringVar(&o.SubjectColumn, "subject-column", "", "rows: column with each event's subject")
	flags.StringVar(&o.TimeColumn, "time-column", "", "rows: column with each event's time")
	flags.StringVar(&o.DateColumn, "date-column", "", "rows: column with each event's date, if --time-column has only the time of day")
	flags.StringVar(&o.Separator, "separator", "", "CSV: character between cells, or tab; default detected")
	flags.UintVar(&o.HeaderLine, "header-line", 0, "CSV: number of the line with the columns' names; default detected")
	flags.StringSliceVar(&o.Columns, "columns", nil, "CSV: names of the columns of a file without a header")
	flags.BoolVar(&o.ShortRows, "short-rows", false, "CSV: take missing cells at a row's end as empty")
	flags.StringVar(&o.Totals, "totals", "", "CSV: skip or keep a last row that begins with a word such as Total")
	flags.StringArrayVar(&o.Numbers, "number", nil, "CSV: column whose values are stored as numbers, also from amounts such as $103.00 or 5%; may be repeated")
	flags.StringArrayVar(&o.Changes, "accept-change", nil, "rows: column whose type or spelling may differ from the stored events; may be repeated")
	flags.StringArrayVar(&o.Strings, "string", nil, "rows: column whose values are stored as strings; may be repeated")
	flags.StringArrayVar(&o.Nulls, "null", nil, "rows: cell that means no value, such as ?; may be repeated")
	flags.StringArrayVar(&o.Decimals, "decimal", nil, "CSV: decimal mark of the columns that do not show theirs, point or comma; COLUMN=comma is for one column; may be repeated")
	flags.StringVar(&o.DateOrder, "date-order", "", "rows: order in dates such as 01/02/2024: dmy, mdy or ymd")
	flags.StringVar(&o.Zone, "zone", "", "rows: IANA time zone of dates and times without an offset, such as UTC or Europe/Berlin")
	flags.StringVar(&o.TimeUnit, "time-unit", "", "rows: unit of Unix times in --time-column: s, ms, us or ns")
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

// maxColumnWidth cuts the names in a preview, since all lines are padded to the longest name.
const maxColumnWidth = 256

func previewImport(ctx context.Context, a *app.App, cfg importer.Config) error {
	cfg.Silence = a.Silence()
	cfg.Stdin, cfg.Note, cfg.Printable = a.Stdin, output.NewProgress(a.Stderr, true).Line, explain.Printable
	p, err := importer.DryRun(ctx, cfg)
	if err != nil {
		return err
	}
	err = p.Refusal
	if p.Bad > 0 {
		err = errors.New(plural.Count(p.Bad, "bad row"))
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
		fmt.Fprintf(out, "%.*s\t%s\n", maxColumnWidth, explain.Printable(c.Name), c.Type)
	}
	if p.First != nil {
		fmt.Fprintf(out, "\nfirst event: %s\n", explain.Printable(string(p.First)))
	}
	fmt.Fprintf(out, "%s, %d bad; nothing was stored\n", plural.Count(p.Rows, "row"), p.Bad)
	return cmp.Or(output.WrapWrite(out.Flush()), err)
}
