package table

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/zones"
)

// Options say how rows become events. Errors name each field as a flag, such as --id-column.
type Options struct {
	// Type, Stream and Source are the same for all rows. The default source is /import/TYPE.
	// With StreamColumn, Stream is a prefix.
	Type, Stream, Source string
	// These columns have each row's attributes. They also stay in the data.
	// In JSON, a column is a path such as actor.login.
	TypeColumn, StreamColumn, IDColumn, SubjectColumn, TimeColumn string
	// DateColumn has the dates, if TimeColumn has only times of day.
	DateColumn string

	Separator  string   // one character, or "tab"; default: detected
	HeaderLine uint     // from 1; default: detected
	Columns    []string // the names, for a file without a header
	ShortRows  bool     // missing cells at a row's end are empty
	Totals     string   // "skip" or "keep", for a last row that begins with a word such as Total

	Strings   []string // columns that stay strings
	Numbers   []string // columns that become numbers, also from amounts such as $103.00
	Changes   []string // columns whose type or spelling may differ from the stored events
	Nulls     []string // cells that count as empty
	Decimals  []string // "point" or "comma", or such a word after "COLUMN="
	DateOrder string   // "dmy", "mdy" or "ymd"
	Zone      string   // of times without an offset
	TimeUnit  string   // "s", "ms", "us" or "ns", if TimeColumn has Unix times
}

// Check returns the first mistake that shows without the file.
func (o *Options) Check() error {
	_, zoneErr := zones.Load(o.Zone)
	switch {
	case o.Type != "" && o.TypeColumn != "":
		return errors.New("give --type or --type-column, not both")
	case o.HeaderLine != 0 && o.Columns != nil:
		return errors.New("give --header-line or --columns, not both")
	case o.Separator != "" && o.separator() == 0:
		return fmt.Errorf("--separator %q: must be tab, or one ASCII character other than a quote", o.Separator)
	case slices.ContainsFunc(o.Decimals, isNoDecimal):
		return fmt.Errorf("--decimal %q: must be point or comma, or for one column COLUMN=point or COLUMN=comma", strings.Join(o.Decimals, " "))
	case !slices.Contains([]string{"", "skip", "keep"}, o.Totals):
		return fmt.Errorf("--totals %q: must be skip or keep", o.Totals)
	case !slices.Contains([]string{"", "dmy", "mdy", "ymd"}, o.DateOrder):
		return fmt.Errorf("--date-order %q: must be dmy, mdy or ymd", o.DateOrder)
	case zoneErr != nil:
		return fmt.Errorf("--zone %q: is unknown; give a name such as UTC or Europe/Berlin", o.Zone)
	case o.TimeUnit != "" && (unixUnits[o.TimeUnit] == 0 || o.TimeColumn == ""):
		return fmt.Errorf("--time-unit %q: must be s, ms, us or ns, and needs --time-column", o.TimeUnit)
	case o.DateColumn != "" && (o.TimeColumn == "" || o.TimeUnit != ""):
		return errors.New("--date-column needs a --time-column with times of day; for dates alone, give only --time-column")
	}
	sample := event.Event{ID: "1", Source: o.EventSource(), Type: cmp.Or(o.Type, "row")}
	return cmp.Or(sample.Validate(), event.CheckUnreserved(o.Stream, o.Type))
}

// CSVFlag returns an option that has no meaning for JSON, as a flag. It returns "" if none is set.
func (o *Options) CSVFlag() string {
	switch {
	case o.Separator != "":
		return "--separator"
	case o.HeaderLine != 0:
		return "--header-line"
	case o.Columns != nil:
		return "--columns"
	case o.ShortRows:
		return "--short-rows"
	case o.Decimals != nil:
		return "--decimal"
	case o.Numbers != nil:
		return "--number"
	case o.Totals != "":
		return "--totals"
	}
	return ""
}

// ConvertsCells reports whether an option says how cells become values, subjects or times.
func (o *Options) ConvertsCells() bool {
	return cmp.Or(o.SubjectColumn, o.TimeColumn, o.DateOrder, o.Zone) != "" || len(o.Strings)+len(o.Numbers)+len(o.Nulls)+len(o.Decimals) > 0
}

// EventSource returns the source of all events. It does not depend on the file's name, so a renamed file has the same events.
func (o *Options) EventSource() string {
	if o.Source == "" && o.Type != "" {
		return "/import/" + url.PathEscape(o.Type)
	}
	return cmp.Or(o.Source, "/import")
}

// separator returns 0 if Separator is empty or invalid.
func (o *Options) separator() byte {
	switch s := o.Separator; {
	case s == "tab", s == `\t`:
		return '\t'
	case len(s) == 1 && s[0] < utf8.RuneSelf && s != `"` && s != "\n" && s != "\r":
		return s[0]
	}
	return 0
}

// cutDecimal splits an element of Decimals. The column is empty if the mark is for all columns.
func cutDecimal(given string) (column, mark string) {
	at := strings.LastIndexByte(given, '=')
	return given[:max(at, 0)], given[at+1:]
}

func isNoDecimal(given string) bool {
	_, mark := cutDecimal(given)
	return !slices.Contains(decimals, mark)
}
