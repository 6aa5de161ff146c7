package meetings

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/workflows"
)

// In outputs, each attempt of the charge writes other words, before and after it calls the bank. A piece gets its
// receipt only if the run's output equals the charge's result.
func outputs() row {
	return runs("output", goWorker(func(s *site) []workflows.Defined {
		w, c := s.world, s.Client
		charge := workflows.NewStep("charge", func(ctx context.Context, piece string) (string, error) {
			before, after := rand.Text(), rand.Text()
			if err := workflows.Output(ctx, before); err != nil {
				return "", err
			}
			_, err := w.bookInStep(ctx, piece)
			if err != nil {
				return "", err
			}
			workflows.Effects(ctx).Appends = nil // the receipt comes after the comparison
			return before + after, workflows.Output(ctx, after)
		})
		type answer struct{ Piece, Text string }
		compare := workflows.NewStep("compare", func(ctx context.Context, want answer) (string, error) {
			got, err := shownOutput(ctx, c, want.Piece)
			if err == nil && !slices.Equal(got, []string{want.Text}) {
				err = fmt.Errorf("got the output %q, want %q", got, want.Text)
				w.Error(err)
			}
			workflows.Effects(ctx).Emit(receipts, booked, want.Piece)
			return want.Piece, err
		})
		return []workflows.Defined{s.paying(fulfil, func(ctx workflows.Context, piece string) (string, error) {
			text, err := charge.Do(ctx, piece)
			if err != nil {
				return "", err
			}
			return compare.Do(ctx, answer{piece, text})
		})}
	}))
}

// shownOutput returns the text of each call that a reader shows.
func shownOutput(ctx context.Context, c *client.Client, run string) ([]string, error) {
	texts := map[string]string{}
	for part, err := range c.StoredOutput(ctx, client.RunID{ID: run}, "") {
		if err != nil {
			return nil, err
		}
		if part.Replaces {
			delete(texts, part.Call)
		}
		for _, item := range part.Items {
			var word string
			check(json.Unmarshal(item, &word))
			texts[part.Call] += word
		}
	}
	return slices.Collect(maps.Values(texts)), nil
}
