package subscriptions

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
)

// deliveryJSON is a delivery as JSON.
type deliveryJSON struct {
	Subscription string         `json:"subscription"`
	Generation   uint64         `json:"generation,string"`
	Position     event.Position `json:"position,string"`
	Attempt      int            `json:"attempt"`
	EffectID     string         `json:"effect_id"`
	// Deadline is that of a request.
	Deadline *time.Time      `json:"deadline,omitempty"`
	Event    json.RawMessage `json:"event"`
}

func consumeCommand(a *app.App) *cobra.Command {
	var credits int
	var limit uint64
	cmd := &cobra.Command{
		Use:   "consume NAME",
		Short: "Print the deliveries of a subscription and acknowledge them",
		Long: `Consume a subscription until interrupted. Each delivery is printed on one line and then
acknowledged. If the command stops between these two steps, the event is delivered
again. With --limit, the command takes one delivery at a time and never more than the
limit.`,
		Example: `  edri subscriptions consume orders
  edri subscriptions consume orders --output jsonl --credits 64 >>orders.jsonl`,
		Args: cobra.ExactArgs(1),
	}
	cmd.Flags().IntVar(&credits, "credits", 1, "maximum number of unacknowledged deliveries")
	cmd.Flags().Uint64Var(&limit, "limit", 0, "exit after this many deliveries; 0 for no limit")
	cmd.MarkFlagsMutuallyExclusive("credits", "limit")
	cmd.RunE = a.Action(func(ctx context.Context, args []string) error {
		if credits < 1 {
			return cli.Usagef("--credits %d: must be at least 1", credits)
		}
		return consume(ctx, a, args[0], credits, limit)
	})
	return cmd
}

// errConsumed is the cause of the end when --limit is reached.
var errConsumed = errors.New("limit reached")

// consumption prints deliveries.
type consumption struct {
	end   context.CancelCauseFunc
	limit uint64

	mu  sync.Mutex
	out *output.ListWriter
}

func consume(ctx context.Context, a *app.App, name string, credits int, limit uint64) error {
	c, err := a.ConnectToStay()
	if err != nil {
		return err
	}
	defer c.Close()
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	p := &consumption{end: end, limit: limit, out: output.NewListWriter(a.Stdout, a.Output)}
	host, _ := os.Hostname() // only a name for people
	err = c.Consume(ctx, name, managers.Consumer{
		Member: fmt.Sprintf("edri@%s:%d", host, os.Getpid()), Concurrency: credits,
		Handle: p.print,
		Refused: func(d managers.Delivery, err error) {
			a.Note(fmt.Sprintf("position %d was printed but not acknowledged: %v", d.Position, err))
		},
	})
	if cause := context.Cause(ctx); err == nil && !errors.Is(cause, errConsumed) {
		err = cause
	}
	if err != nil && p.out.Count == 0 {
		return err // nothing of a list was begun
	}
	return errors.Join(err, p.out.Close())
}

// print writes a delivery; it is acknowledged only then.
func (p *consumption) print(ctx context.Context, d managers.Delivery) managers.Settlement {
	p.mu.Lock()
	defer p.mu.Unlock()
	if err := ctx.Err(); err != nil { // while others were written
		return managers.Settlement{Verb: managers.Nak, Reason: context.Cause(ctx).Error()}
	}
	if err := p.write(&d); err != nil {
		p.end(err)
		return managers.Settlement{Verb: managers.Nak, Reason: err.Error()}
	}
	if p.limit > 0 && uint64(p.out.Count) == p.limit {
		p.end(errConsumed)
	}
	return managers.Settlement{}
}

func (p *consumption) write(d *managers.Delivery) error {
	err := p.out.Item(
		func(b []byte) ([]byte, error) {
			b = output.AppendEventLine(b, &d.Recorded)
			if d.Attempt > 1 {
				b = fmt.Appendf(b, "  (attempt %d)", d.Attempt)
			}
			return b, nil
		},
		func(b []byte) ([]byte, error) { return output.AppendJSONLine(b, newDeliveryJSON(d)) },
	)
	if err != nil {
		return err
	}
	return p.out.Flush()
}

func newDeliveryJSON(d *managers.Delivery) deliveryJSON {
	j := deliveryJSON{
		Subscription: d.Subscription, Generation: d.Generation, Position: d.Position, Attempt: d.Attempt,
		EffectID: d.EffectID(), Event: d.AppendJSON(nil),
	}
	if !d.Deadline.IsZero() {
		j.Deadline = &d.Deadline
	}
	return j
}
