package subscriptions

import (
	"context"

	"github.com/spf13/pflag"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/explain"
)

// deadChoice says which dead letters a command changes.
type deadChoice struct {
	positions []event.Position
	all       bool
	cutoff    *explain.DeadCutoff // nil without --cutoff
}

func (d *deadChoice) register(flags *pflag.FlagSet) {
	flags.BoolVar(&d.all, "all", false, "all dead letters")
	flags.Func("cutoff", "with --all: leave out the dead letters that have appeared since 'edri subscriptions dead' printed this `string`", func(text string) error {
		cutoff, err := explain.ParseDeadCutoff(text)
		d.cutoff = &cutoff
		return err
	})
}

// parse reads the positions among the arguments, and checks them against the flags.
func (d *deadChoice) parse(positions []string) (err error) {
	d.positions, err = flagvalue.ParsePositions(positions)
	switch {
	case err != nil:
		return err
	case d.all == (len(d.positions) > 0):
		return cli.Usagef("name positions, or give --all")
	case d.cutoff != nil && !d.all:
		return cli.Usagef("--cutoff needs --all")
	}
	return nil
}

// change passes the chosen dead letters to a function such as explain.Redrive, and returns how many it has changed.
func (d *deadChoice) change(ctx context.Context, c *client.Client, subscription string, call func([]event.Position) (int, error)) (int, error) {
	if d.cutoff == nil {
		return explain.EachThousand(d.positions, func() (int, error) { return call(d.positions) })
	}
	count, _, err := d.cutoff.Change(ctx, c, subscription, nil, call)
	return count, err
}
