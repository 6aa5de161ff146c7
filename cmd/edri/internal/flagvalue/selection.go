package flagvalue

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/warnings"
)

// selectFlag is a text that restricts a command's selection. It keeps all texts that were
// given, for doubts.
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

// typeListFlags take lists of types or patterns.
var typeListFlags = []string{"type", "send", "receive", "ask", "answer", "share"}

// spacedTypes finds two dotted names with a space between them. That is one valid name, but seldom meant so.
var spacedTypes = regexp.MustCompile(`\.[^\s,]+ +[^\s,]+\.`)

// CheckSelection refuses a selecting flag with an empty value, because a shell variable that is not set would then
// select everything. It also warns of flags that may select something else than their author means.
func CheckSelection(flags *pflag.FlagSet, warn func(warnings.Warning, ...string)) (err error) {
	flags.Visit(func(f *pflag.Flag) {
		if values, selects := selectingValues(f); selects && (len(values) == 0 || slices.Contains(values, "")) {
			err = cli.Usagef("--%s is empty; give it a value, or leave it out", f.Name)
		}
	})
	if err == nil {
		flags.Visit(func(f *pflag.Flag) { warnOfFlag(flags, f, warn) })
	}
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

// warnOfFlag warns of a space in a type, of a repeated flag whose last value counts, and of a * that stands for itself.
func warnOfFlag(flags *pflag.FlagSet, f *pflag.Flag, warn func(warnings.Warning, ...string)) {
	if slices.Contains(typeListFlags, f.Name) && spacedTypes.MatchString(f.Value.String()) {
		warn(warnings.SpaceInType, fmt.Sprintf("a space in --%s is part of one type's name; separate several types by commas", f.Name))
	}
	values, _ := selectingValues(f)
	if _, single := f.Value.(*selectFlag); single && len(values) > 1 {
		warn(warnings.IgnoredFlag, fmt.Sprintf("--%s is given %d times; only the last value is used: %q", f.Name, len(values), f.Value))
	}
	subscribes := flags.Lookup("filter") != nil // then the cluster tells of the *
	for _, value := range values {
		if f.Name == "type" && value != strings.TrimSpace(value) {
			warn(warnings.SpaceInType, fmt.Sprintf("the space in --type %q is part of the type's name; separate types by commas without spaces", value))
		}
		begin, ok := strings.CutSuffix(value, "*")
		if !ok || subscribes && !strings.HasPrefix(f.Name, "stream") {
			continue
		}
		advice := ""
		if strings.HasSuffix(f.Name, "prefix") {
			advice = fmt.Sprintf("; write --%s %q", f.Name, begin)
		} else if flags.Lookup(f.Name+"-prefix") != nil {
			advice = fmt.Sprintf("; write --%s-prefix %q", f.Name, begin)
		}
		warn(warnings.LiteralStar, fmt.Sprintf("the * in --%s %q is not a wildcard%s", f.Name, value, advice))
	}
}

// Refused is the usage error of a flag that pflag refused, in words for people.
func Refused(cmd *cobra.Command, err error) error {
	var value *pflag.InvalidValueError
	var number *strconv.NumError
	if errors.As(err, &value) && errors.As(err, &number) {
		advice := ""
		name, text := value.GetFlag().Name, value.GetValue()
		if _, err := event.ParseTime(text); err == nil && (name == "from" || name == "to") {
			advice = "; for times, use --since and --until"
		}
		return cli.Usagef("--%s %q: is not a whole number, or is out of range%s", name, text, advice)
	}
	return &cli.UsageError{Err: cli.FlagError(cmd, err)}
}
