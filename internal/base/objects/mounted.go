package objects

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
)

// maxFolderCalls bounds the threads that a hanging file system can hold. Further calls wait.
const maxFolderCalls = 32

// mounted is a folder that an operator provides, often over the network. It may vanish or hang.
type mounted struct {
	folder        folder
	calls         chan struct{} // has an element for each call under way
	wasMountPoint atomic.Bool
}

func newMounted(f folder) *mounted {
	f.mustExist = true
	return &mounted{folder: f, calls: make(chan struct{}, maxFolderCalls)}
}

// Put implements Store.
func (m *mounted) Put(ctx context.Context, name string, content io.ReaderAt, size int64) error {
	borrowed := &borrowedContent{content: content}
	defer borrowed.release()
	_, err := callFolder(ctx, m, timeFor(size), func() (any, error) { return nil, m.folder.Put(ctx, name, borrowed, size) })
	if errors.Is(err, syscall.EROFS) {
		return fmt.Errorf("%w; under systemd, add ReadWritePaths=-%s to the unit", err, m.folder.root)
	}
	return err
}

// Get implements Store.
func (m *mounted) Get(ctx context.Context, name string, offset, length int64) ([]byte, error) {
	return callFolder(ctx, m, timeFor(length), func() ([]byte, error) { return m.folder.Get(ctx, name, offset, length) })
}

// List implements Store.
func (m *mounted) List(ctx context.Context, folder string) ([]Object, error) {
	return m.ListAfter(ctx, folder, "", math.MaxInt)
}

// ListAfter implements Store.
func (m *mounted) ListAfter(ctx context.Context, folder, after string, limit int) ([]Object, error) {
	return callFolder(ctx, m, listTimeout, func() ([]Object, error) { return m.folder.ListAfter(ctx, folder, after, limit) })
}

// TopNames returns the first names in the top folder, at most limit. It does not list all objects below them.
func TopNames(ctx context.Context, store Store, limit int) (names []string, err error) {
	if m, ok := innermost(store).(*mounted); ok {
		_, err = ListFolders(ctx, m, func(folder string) bool {
			names = append(names, folder)
			return false
		})
		return names[:min(len(names), limit)], err
	}
	after := ""
	for range limit {
		page, err := store.ListAfter(ctx, ".", after, 1)
		if len(page) == 0 {
			return slices.Compact(names), err
		}
		top, _, _ := strings.Cut(page[0].Name, "/")
		names = append(names, top)
		after = max(top+"/~", page[0].Name)
	}
	return slices.Compact(names), nil
}

// ListFolders lists the objects below the top folders that wanted accepts, sorted by name. On a disk
// from OpenExisting it enters no other folder, which may be huge or closed to this user.
func ListFolders(ctx context.Context, store Store, wanted func(folder string) bool) ([]Object, error) {
	m, ok := store.(*mounted)
	if !ok {
		list, err := store.List(ctx, ".")
		return slices.DeleteFunc(list, func(o Object) bool {
			top, _, _ := strings.Cut(o.Name, "/")
			return !wanted(top)
		}), err
	}
	entries, err := callFolder(ctx, m, callTimeout, func() ([]fs.DirEntry, error) { return os.ReadDir(m.folder.root) })
	if err != nil {
		return nil, err
	}
	var list []Object
	for _, entry := range entries {
		if entry.Type().IsRegular() || !wanted(entry.Name()) {
			continue
		}
		below, err := m.List(ctx, entry.Name())
		if err != nil {
			return nil, err
		}
		list = append(list, below...)
	}
	slices.SortFunc(list, byName)
	return list, nil
}

// Delete implements Store.
func (m *mounted) Delete(ctx context.Context, name string) error {
	_, err := callFolder(ctx, m, callTimeout, func() (any, error) { return nil, m.folder.Delete(ctx, name) })
	return err
}

// callFolder stops waiting for a call after a limit. Nothing can interrupt a system call, so its goroutine stays behind.
func callFolder[T any](ctx context.Context, m *mounted, limit time.Duration, call func() (T, error)) (T, error) {
	var none, result T
	done := make(chan error, 1)
	late := time.After(limit)
	calls := m.calls
	for {
		select {
		case calls <- struct{}{}:
			calls = nil
			go func() {
				defer func() { <-m.calls }()
				done <- m.whilePresent(func() (err error) {
					result, err = call()
					return err
				})
			}()
		case err := <-done:
			return result, err
		case <-late:
			return none, fmt.Errorf("%w: the folder %s has not answered for %v", ErrUnavailable, m.folder.root, limit)
		case <-ctx.Done():
			return none, ctx.Err()
		}
	}
}

// whilePresent checks the folder after the call too, so that a vanished folder never looks empty.
func (m *mounted) whilePresent(call func() error) error {
	if err := m.check(); err != nil {
		return err
	}
	callErr := call()
	if err := m.check(); err != nil {
		return err
	}
	return callErr
}

func (m *mounted) check() error {
	root := m.folder.root
	info, err := os.Stat(root)
	if err != nil {
		// Not wrapped: a missing folder must not look like a missing object.
		return fmt.Errorf("%w: %v; mount or create the folder", ErrUnavailable, err)
	}
	if !info.IsDir() {
		return fmt.Errorf("%s is not a folder", root)
	}
	parent, err := os.Stat(root + "/..") // not cleaned, since root may be a symbolic link
	switch {
	case err != nil:
		return fmt.Errorf("%w: %v", ErrUnavailable, err)
	case !sameDevice(info, parent):
		m.wasMountPoint.Store(true)
	case m.wasMountPoint.Load():
		return fmt.Errorf("%w: %s is no longer mounted", ErrUnavailable, root)
	}
	return nil
}

func sameDevice(a, b fs.FileInfo) bool {
	return a.Sys().(*syscall.Stat_t).Dev == b.Sys().(*syscall.Stat_t).Dev
}
