package retention

import (
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/explain"
)

// ruleFlags name a rule of retention.
type ruleFlags struct {
	stream, typ string
}

func (f *ruleFlags) register(flags *pflag.FlagSet) {
	flagvalue.SelectVar(flags, &f.stream, "stream-prefix", "only streams with this prefix, such as run/")
	flagvalue.SelectVar(flags, &f.typ, "type-prefix", "only types with this prefix, such as log.")
}

// rule returns the rule that is named, false if there is neither prefix.
func (f *ruleFlags) rule() (client.RetentionRule, bool) {
	return client.RetentionRule{StreamPrefix: f.stream, TypePrefix: f.typ}, f.stream+f.typ != ""
}

func unsetCommand(a *app.App) *cobra.Command {
	var names ruleFlags
	cmd := &cobra.Command{
		Use:   "unset",
		Short: "Remove a retention rule",
		Long: `Remove a retention rule. Events that it has deleted do not come back.
'edri retention show' still lists the removed rule, with the age "off". This entry
disappears once the oldest event in the cluster is newer than all the events that the rule
deleted.`,
		Example: `  edri retention unset --stream-prefix run/`,
		Args:    cobra.NoArgs,
	}
	names.register(cmd.Flags())
	cmd.RunE = a.Action(func(ctx context.Context, _ []string) error {
		rule, given := names.rule()
		if !given {
			return cli.Usagef("give the rule's --stream-prefix, --type-prefix or both, as when it was set")
		}
		return setRule(ctx, a, rule)
	})
	return cmd
}

// setRule sets a rule, or unsets it with the age 0, and writes all.
func setRule(ctx context.Context, a *app.App, rule client.RetentionRule) error {
	c, err := a.Connect(a.Timeout)
	if err != nil {
		return err
	}
	defer c.Close()
	ctx, stop := a.WaitFirst(ctx, client.Linearizable, 0)
	defer stop()
	if rule.Age == 0 {
		rules, err := c.RetentionRules(ctx, client.Linearizable)
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(rules, func(r client.RetentionRule) bool {
			return r.StreamPrefix == rule.StreamPrefix && r.TypePrefix == rule.TypePrefix
		}) {
			return event.Errorf(event.CodeNotFound, "there is no such retention rule: 'edri retention show' lists the rules")
		}
	}
	rules, err := c.SetRetentionRule(ctx, rule)
	if err != nil {
		return err
	}
	if a.Output != output.Text {
		return a.WriteJSON(map[string][]shownRule{"rules": shownRules(rules)})
	}
	if len(rules) == 0 {
		_, err := fmt.Fprintln(a.Stdout, "no rules are left")
		return output.WrapWrite(err)
	}
	table := output.NewTable(a.Stdout)
	writeRules(table, rules)
	return output.WrapWrite(table.Flush())
}

// shownRule is the JSON form of a rule.
type shownRule struct {
	StreamPrefix string         `json:"stream_prefix,omitempty"`
	TypePrefix   string         `json:"type_prefix,omitempty"`
	Age          string         `json:"age"`
	Through      event.Position `json:"through,string"`
}

func shownRules(rules []client.RetentionRule) []shownRule {
	list := make([]shownRule, len(rules))
	for i, r := range rules {
		list[i] = shownRule{r.StreamPrefix, r.TypePrefix, ageText(r.Age), r.Through}
	}
	return list
}

func ageText(age time.Duration) string { return orAny(age > 0, event.FormatDays(age)) }

func writeRules(table io.Writer, rules []client.RetentionRule) {
	fmt.Fprint(table, "STREAMS\tTYPES\tAGE\tGONE UP TO\n")
	all := func(prefix string) string {
		if prefix == "" {
			return "all"
		}
		return explain.Printable(prefix) + "*"
	}
	for _, r := range rules {
		fmt.Fprintf(table, "%s\t%s\t%s\t%d\n", all(r.StreamPrefix), all(r.TypePrefix), ageText(r.Age), r.Through)
	}
}
