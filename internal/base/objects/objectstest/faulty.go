package objectstest

import (
	"context"
	"io"
	"io/fs"
	"math"
	"sync"
	"syscall"

	"github.com/edri-io/edri/internal/base/objects"
)

// Fault is a way in which a store fails.
type Fault int

// The faults.
const (
	Healthy      Fault = iota
	Hangs              // calls wait until the fault changes or their context ends
	Full               // Put fails with ENOSPC
	Refuses            // calls fail with fs.ErrPermission
	Away               // calls fail with objects.ErrUnavailable
	LosesAnswers       // Put takes effect, and fails with objects.ErrUnavailable
)

// Faulty is a store with a fault that a test chooses.
type Faulty struct {
	store  objects.Store
	frozen sync.Map // its keys are names

	mu      sync.Mutex
	fault   Fault
	hit     int
	changed chan struct{} // Set closes and replaces it
}

var _ objects.Store = (*Faulty)(nil)

// Wrap returns a healthy store that keeps its objects in store.
func Wrap(store objects.Store) *Faulty {
	return &Faulty{store: store, changed: make(chan struct{})}
}

// Set changes the fault, also for calls that hang.
func (f *Faulty) Set(fault Fault) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.fault = fault
	f.hit = 0
	close(f.changed)
	f.changed = make(chan struct{})
}

// Hit returns how many calls have met the fault since Set.
func (f *Faulty) Hit() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.hit
}

// Freeze moves an object to cold storage.
func (f *Faulty) Freeze(name string) { f.frozen.Store(name, true) }

// Put implements objects.Store.
func (f *Faulty) Put(ctx context.Context, name string, content io.ReaderAt, size int64) error {
	return f.call(ctx, true, func() error {
		f.frozen.Delete(name)
		return f.store.Put(ctx, name, content, size)
	})
}

// Get implements objects.Store.
func (f *Faulty) Get(ctx context.Context, name string, offset, length int64) (data []byte, err error) {
	err = f.call(ctx, false, func() error {
		if _, ok := f.frozen.Load(name); ok {
			return objects.ErrFrozen
		}
		data, err = f.store.Get(ctx, name, offset, length)
		return err
	})
	return data, err
}

// List implements objects.Store.
func (f *Faulty) List(ctx context.Context, folder string) ([]objects.Object, error) {
	return f.ListAfter(ctx, folder, "", math.MaxInt)
}

// ListAfter implements objects.Store.
func (f *Faulty) ListAfter(ctx context.Context, folder, after string, limit int) (list []objects.Object, err error) {
	err = f.call(ctx, false, func() error {
		list, err = f.store.ListAfter(ctx, folder, after, limit)
		return err
	})
	for i := range list {
		_, list[i].Frozen = f.frozen.Load(list[i].Name)
	}
	return list, err
}

// Delete implements objects.Store.
func (f *Faulty) Delete(ctx context.Context, name string) error {
	return f.call(ctx, false, func() error {
		f.frozen.Delete(name)
		return f.store.Delete(ctx, name)
	})
}

func (f *Faulty) call(ctx context.Context, isPut bool, do func() error) error {
	switch fault, changed := f.meet(isPut); fault {
	case Hangs:
		select {
		case <-changed:
			return f.call(ctx, isPut, do)
		case <-ctx.Done():
			return ctx.Err()
		}
	case Full:
		return syscall.ENOSPC
	case Refuses:
		return fs.ErrPermission
	case Away:
		return objects.ErrUnavailable
	case LosesAnswers:
		_ = do() // the lost answer
		return objects.ErrUnavailable
	}
	return do()
}

// meet returns the fault of one call, and counts it.
func (f *Faulty) meet(isPut bool) (Fault, <-chan struct{}) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.fault == Healthy || !isPut && (f.fault == Full || f.fault == LosesAnswers) {
		return Healthy, nil
	}
	f.hit++
	return f.fault, f.changed
}
