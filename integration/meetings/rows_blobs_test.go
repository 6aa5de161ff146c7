package meetings

import (
	"context"
	"io"
	"strings"

	"github.com/edri-io/edri/workflows"
)

// In blobs, one step stores the piece in a blob, and the next step books what it reads there.
func blobs() row {
	store := workflows.NewStep("store", func(ctx context.Context, piece string) (workflows.Blob, error) {
		return workflows.PutBlob(ctx, "", strings.NewReader(piece), workflows.BlobOptions{WithRun: workflows.StepRunID(ctx)})
	})
	return runs("blobs", goWorker(func(s *site) []workflows.Defined {
		w := s.world
		charge := workflows.NewStep("charge", func(ctx context.Context, b workflows.Blob) (string, error) {
			content, err := workflows.OpenBlob(ctx, b.ID)
			if err != nil {
				return "", err
			}
			piece, err := io.ReadAll(content)
			if err != nil {
				return "", err
			}
			return w.bookInStep(ctx, string(piece))
		})
		return []workflows.Defined{s.paying(fulfil, func(ctx workflows.Context, piece string) (string, error) {
			b, err := store.Do(ctx, piece)
			if err != nil {
				return "", err
			}
			return charge.Do(ctx, b)
		})}
	}))
}
