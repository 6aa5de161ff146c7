package keeper

import (
	"context"
	"io"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"github.com/edri-io/edri/internal/base/objects"
)

func (w *world) Put(_ context.Context, name string, content io.ReaderAt, size int64) (err error) {
	w.objects[name], err = io.ReadAll(io.NewSectionReader(content, 0, size))
	return err
}

func (w *world) Get(_ context.Context, name string, offset, length int64) ([]byte, error) {
	w.onGet()
	w.read[name] = true
	switch data, ok := w.objects[name]; {
	case !ok:
		return nil, fs.ErrNotExist
	case w.frozen[name]:
		return nil, objects.ErrFrozen
	case offset+length > int64(len(data)):
		return nil, io.EOF
	default:
		return data[offset : offset+length], nil
	}
}

func (w *world) List(ctx context.Context, folder string) ([]objects.Object, error) {
	return w.ListAfter(ctx, folder, "", len(w.objects))
}

func (w *world) ListAfter(_ context.Context, folder, after string, limit int) (list []objects.Object, _ error) {
	for _, name := range w.names(strings.TrimPrefix(folder, ".")) {
		if name > after && len(list) < limit {
			list = append(list, objects.Object{
				Name: name, Size: int64(len(w.objects[name])), Frozen: w.frozen[name], Unfinished: strings.Contains(name, "/."),
			})
		}
	}
	w.listed += len(list)
	return list, nil
}

func (w *world) Delete(_ context.Context, name string) error {
	if strings.Contains(name, "/keep/") { // tests count only the deletions of backups
		delete(w.objects, name)
		return nil
	}
	if w.locked(name) {
		return fs.ErrPermission
	}
	err := w.onDelete()
	if err == nil {
		delete(w.objects, name)
	} else {
		w.crash(err)
	}
	return err
}

func (w *world) names(prefix string) []string {
	names := slices.DeleteFunc(slices.Collect(maps.Keys(w.objects)), func(name string) bool { return !strings.HasPrefix(name, prefix) })
	slices.Sort(names)
	return names
}
