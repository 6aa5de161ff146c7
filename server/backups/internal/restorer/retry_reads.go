package restorer

import (
	"context"
	"errors"
	"time"

	"github.com/edri-io/edri/internal/base/objects"
	"github.com/edri-io/edri/internal/base/timing"
)

// patient repeats a Get while the store is unavailable. So one broken connection does not end a
// restore of hours.
type patient struct {
	objects.Store
	patience time.Duration // counts from the first failure of a Get
}

// Get implements objects.Store.
func (p patient) Get(ctx context.Context, name string, offset, length int64) ([]byte, error) {
	data, err := p.Store.Get(ctx, name, offset, length)
	first := time.Now()
	backoff := timing.Backoff{First: 50 * time.Millisecond, Max: 5 * time.Second}
	for errors.Is(err, objects.ErrUnavailable) && time.Since(first) < p.patience {
		if err := timing.Sleep(ctx, backoff.Next()); err != nil {
			return nil, err
		}
		data, err = p.Store.Get(ctx, name, offset, length)
	}
	return data, err
}
