package flagvalue

import (
	"cmp"
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
)

// selectFlag is a text that restricts a command's selection. It keeps all texts that were
// given, for CheckSelection.
type selectFlag struct {
	last  *string
	given []string
}

var _ pflag.Value = (*selectFlag)(nil)

// SelectVar adds a string flag that filters a command's results. CheckSelection refuses it if it is empty.
func SelectVar(flags *pflag.FlagSet, s *string, name, usage string) {
	flags.Var(&selectFlag{last: s}, name, usage)
}

// String implements pflag.Value.
func (f *selectFlag) String() string {
	if f.last == nil {
		return ""
	}
	return *f.last
}

// Set implements pflag.Value.
func (f *selectFlag) Set(s string) error {
	*f.last, f.given = s, append(f.given, s)
	return nil
}

// Type implements pflag.Value.
func (*selectFlag) Type() string { return "string" }

// patternListFlags take lists of types or patterns.
var patternListFlags = []string{"send", "receive", "ask", "answer", "share"}

// spacedTypes finds two dotted names with a space between them.
var spacedTypes = regexp.MustCompile(`\.[^\s,]+ +[^\s,]+\.`)

// CheckSelection refuses a selecting flag that cannot mean what was typed. For example, an empty value from a shell
// variable that is not set would select everything.
func CheckSelection(flags *pflag.FlagSet) (err error) {
	flags.Visit(func(f *pflag.Flag) { err = cmp.Or(err, checkFlag(flags, f)) })
	return err
}

// selectingValues returns the given values of a flag, if the flag restricts a selection.
func selectingValues(f *pflag.Flag) (values []string, selects bool) {
	switch v := f.Value.(type) {
	case *selectFlag:
		return v.given, true
	case pflag.SliceValue:
		if f.Name == "type" {
			return v.GetSlice(), true
		}
	}
	return nil, false
}

func checkFlag(flags *pflag.FlagSet, f *pflag.Flag) error {
	if slices.Contains(patternListFlags, f.Name) && spacedTypes.MatchString(f.Value.String()) {
		return cli.Usagef("a space in --%s would be part of one type's name; separate several types by commas", f.Name)
	}
	values, selects := selectingValues(f)
	_, isSingle := f.Value.(*selectFlag)
	switch {
	case !selects:
		return nil
	case len(values) == 0 || slices.Contains(values, ""):
		return cli.Usagef("--%s is empty; give it a value, or leave it out", f.Name)
	case isSingle && len(slices.Compact(slices.Clone(values))) > 1:
		return cli.Usagef("--%s is given %d times, but takes only one value", f.Name, len(values))
	}
	for _, value := range values {
		begin, hasStar := strings.CutSuffix(value, "*")
		switch {
		case hasStar && strings.HasSuffix(f.Name, "prefix"):
			return cli.Usagef("the * in --%s %q is not a wildcard; write --%[1]s %[3]q", f.Name, value, begin)
		case hasStar && flags.Lookup(f.Name+"-prefix") != nil && flags.Lookup("where") != nil:
			return cli.Usagef("the * in --%s %q is not a wildcard; write --%[1]s-prefix %[3]q, or use --where for a name that has a *", f.Name, value, begin)
		}
	}
	return nil
}

// Refused is the usage error of a flag that pflag refused, in words for people.
func Refused(cmd *cobra.Command, err error) error {
	if value, ok := errors.AsType[*pflag.InvalidValueError](err); ok {
		name, text := value.GetFlag().Name, value.GetValue()
		if _, err := event.ParseTime(text); err == nil && (name == "from" || name == "to") {
			return cli.Usagef("--%s %q: is not a position; for times, use --since and --until", name, text)
		}
	}
	return &cli.UsageError{Err: cli.FlagError(cmd, err)}
}
