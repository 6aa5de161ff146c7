package subscriptions

import (
	"reflect"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
)

// subscriptionFlags are the flags that make up a subscription.
type subscriptionFlags struct {
	config                      event.Subscription
	target                      event.Target
	filter, prefix, source, sub string
	types                       []string
}

func (f *subscriptionFlags) register(cmd *cobra.Command) {
	flags, s := cmd.Flags(), &f.config
	flagvalue.SelectVar(flags, &f.filter, "filter", `filter in JSON, such as {"any":[{"exact":{"type":"a"}},{"prefix":{"source":"/b"}}]}; {} for every event`)
	flags.StringSliceVar(&f.types, "type", nil, "only these types, separated by commas; may be repeated")
	flagvalue.SelectVar(flags, &f.prefix, "type-prefix", "only types with this prefix")
	flagvalue.SelectVar(flags, &f.source, "source", "only this source")
	flagvalue.SelectVar(flags, &f.sub, "subject", "only this subject")
	*s = event.Subscription{}.WithDefaults()
	s.DeadLetterStream = "" // its default has the name
	for _, field := range s.Fields() {
		flagvalue.FieldVar(flags, field)
	}
	registerTarget(flags, &f.target)
	for _, other := range []string{"type", "type-prefix", "source", "subject"} {
		cmd.MarkFlagsMutuallyExclusive("filter", other)
	}
	_ = cmd.RegisterFlagCompletionFunc("on-dead", cobra.FixedCompletions(
		[]string{event.OnDeadContinue, event.OnDeadHold}, cobra.ShellCompDirectiveNoFileComp))
	_ = cmd.RegisterFlagCompletionFunc("on-loss", cobra.FixedCompletions(
		[]string{event.OnLossAlarm, event.OnLossAllow}, cobra.ShellCompDirectiveNoFileComp))
	_ = cmd.RegisterFlagCompletionFunc("ordering-key", cobra.FixedCompletions(
		[]string{event.OrderByPartitionKey, event.OrderByStream, event.OrderBySubject}, cobra.ShellCompDirectiveNoFileComp)) // the flag is there
}

// parse returns the subscription that the flags describe.
func (f *subscriptionFlags) parse(name string) (event.Subscription, error) {
	s := f.config
	s.Name = name
	if !f.target.IsZero() {
		s.Target = &f.target
	}
	var err error
	s.Filter, err = f.parseFilter()
	return s, err
}

// parseFilter returns the filter that the flags make up; all must hold.
func (f *subscriptionFlags) parseFilter() (event.Filter, error) {
	if f.filter != "" {
		filter, err := event.ParseFilter([]byte(f.filter))
		if err != nil {
			return filter, cli.Usagef("--filter: %w", err)
		}
		return filter, nil
	}
	var all []event.Filter
	exact := map[string]string{}
	for name, value := range map[string]string{"source": f.source, "subject": f.sub} {
		if value != "" {
			exact[name] = value
		}
	}
	if len(f.types) == 1 {
		exact["type"] = f.types[0]
	}
	if len(exact) > 0 {
		all = append(all, event.Filter{Exact: exact})
	}
	if len(f.types) > 1 {
		var anyType []event.Filter
		for _, t := range f.types {
			anyType = append(anyType, event.Filter{Exact: map[string]string{"type": t}})
		}
		all = append(all, event.Filter{Any: anyType})
	}
	if f.prefix != "" {
		all = append(all, event.Filter{Prefix: map[string]string{"type": f.prefix}})
	}
	switch len(all) {
	case 0:
		return event.Filter{}, nil
	case 1:
		return all[0], nil
	}
	return event.Filter{All: all}, nil
}

// merge changes the settings of s that the given flags name.
func (f *subscriptionFlags) merge(flags *pflag.FlagSet, s *event.Subscription) error {
	given, err := f.parse(s.Name)
	if err != nil {
		return err
	}
	changed := flags.Changed("remove")
	if slices.ContainsFunc([]string{"filter", "type", "type-prefix", "source", "subject"}, flags.Changed) {
		changed = true
		if s.Filter, err = mergeFilter(flags, s.Filter, given.Filter); err != nil {
			return err
		}
	}
	to := s.Fields()
	for i, field := range given.Fields() {
		if flags.Changed(field.Flag()) {
			reflect.ValueOf(to[i].Value).Elem().Set(reflect.ValueOf(field.Value).Elem())
			changed = true
		}
	}
	if !mergeTarget(flags, f.target, s) && !changed {
		return cli.Usagef("nothing to change")
	}
	return nil
}
