package workflow

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/explain"
)

// batchFlags are the flags of a change of many runs.
type batchFlags struct {
	filter, cursor string
	concurrency    int
}

// changeAll changes all runs that match, and tells of each.
func changeAll(ctx context.Context, a *app.App, b batchFlags, do func(context.Context, *client.Client, client.RunID) (string, error)) error {
	if b.concurrency < 1 || b.concurrency > 256 {
		return cli.Usagef("--concurrency %d: must be between 1 and 256", b.concurrency)
	}
	c, err := a.Connect(a.Timeout)
	if err != nil {
		return err
	}
	defer c.Close()
	out := output.NewListWriter(a.Stdout, a.Output)
	var count tally
	cursor := b.cursor
	for page, err := range batch(ctx, c, b, do) {
		if err != nil {
			return errors.Join(out.Close(), goOn(err, cursor))
		}
		for _, r := range page.results {
			count.add(r)
			if err := writeChanged(out, r); err != nil {
				return err
			}
		}
		if err := out.Flush(); err != nil {
			return err
		}
		if ctx.Err() != nil {
			return errors.Join(out.Close(), goOn(context.Cause(ctx), cursor))
		}
		cursor = page.cursor
	}
	if err := out.Close(); err != nil {
		return err
	}
	return count.report(a.Stderr)
}

// goOn says how a change of many runs goes on after an error.
func goOn(err error, cursor string) error {
	if code := event.CodeOf(err); cursor == "" || code == event.CodeInvalid || code == event.CodeEpochChanged {
		return err // nothing was done, or the cursor would not help
	}
	return fmt.Errorf("%w; to continue, repeat the command with --cursor %s", err, cursor)
}

type changedPage struct {
	results []changedJSON
	cursor  string
}

// saidTexts are the texts about runs, which several goroutines put.
type saidTexts struct {
	mu    sync.Mutex
	texts map[client.RunID]string
}

func (s *saidTexts) put(run client.RunID, text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.texts[run] = text
}

// take returns the text about a run, and whether the change was tried.
func (s *saidTexts) take(run client.RunID) (text string, tried bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	text, tried = s.texts[run]
	delete(s.texts, run)
	return text, tried
}

// batch is client.Batch with a text about each run.
func batch(ctx context.Context, c *client.Client, b batchFlags, do func(context.Context, *client.Client, client.RunID) (string, error)) func(func(changedPage, error) bool) {
	return func(yield func(changedPage, error) bool) {
		said := saidTexts{texts: map[client.RunID]string{}}
		pages := c.Batch(ctx, b.filter, client.BatchOptions{Concurrency: b.concurrency, Cursor: b.cursor},
			func(ctx context.Context, run client.RunID) error {
				text, err := do(ctx, c, run)
				said.put(run, text)
				return err
			})
		for page, err := range pages {
			out := changedPage{cursor: page.Cursor}
			for _, r := range page.Results {
				j := changedJSON{ID: r.Run.ID, Number: r.Run.Number}
				text, tried := said.take(r.Run.RunID)
				var skip *explain.SkippedError
				switch {
				case r.Err == nil:
					j.Done = text
				case errors.As(r.Err, &skip):
					j.Skipped, j.Risks = skip.Why, skip.Risks
					j.Refused, j.advice = skip.Refused, skip.Advice
				case tried:
					j.Error = r.Err.Error()
				default:
					j.Error = fmt.Sprintf("nothing was done: %v", context.Cause(ctx))
				}
				out.results = append(out.results, j)
			}
			if !yield(out, err) || err != nil {
				return
			}
		}
	}
}

func writeChanged(out *output.ListWriter, r changedJSON) error {
	return out.Item(
		func(b []byte) ([]byte, error) {
			name := explain.RunName(client.RunID{ID: r.ID, Number: r.Number})
			if r.Error != "" {
				return fmt.Appendf(b, "run %s: %s", name, explain.Printable(r.Error)), nil
			}
			if r.Skipped != "" {
				return fmt.Appendf(b, "run %s is skipped: %s", name, r.Skipped), nil
			}
			return fmt.Appendf(b, "run %s %s", name, r.Done), nil
		},
		func(b []byte) ([]byte, error) { return output.AppendJSONLine(b, r) },
	)
}
