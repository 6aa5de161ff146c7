package managers

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"time"
)

// filesPattern names the folders with the files of deliveries, in the system's temporary folder.
const filesPattern = "edri-files-*"

// fileMessage is an uploaded file in a deliver message.
type fileMessage struct {
	Field string `json:"field"`
	File
	Path string `json:"path"`
}

// localFiles are the copies of a request's uploaded files, for one attempt of a process.
type localFiles struct {
	dir   string
	files []fileMessage
	err   error // why they could not be copied
}

// copyFiles copies the files of a delivery into a new folder. It returns nil if the delivery has none.
// The files are named by their numbers: their own names come from strangers.
func copyFiles(ctx context.Context, d *Delivery) *localFiles {
	uploaded := filesOf(&d.Recorded)
	if len(uploaded) == 0 {
		return nil
	}
	removeOldFiles()
	l := &localFiles{}
	if l.dir, l.err = os.MkdirTemp("", filesPattern); l.err == nil {
		l.dir, l.err = filepath.Abs(l.dir) // the process may have another working folder
	}
	ctx = context.WithValue(ctx, deliveryKey{}, d)
	for n := 0; n < len(uploaded) && l.err == nil; n++ {
		f := fileMessage{uploaded[n].Field, uploaded[n].File, filepath.Join(l.dir, strconv.Itoa(n+1))}
		l.files = append(l.files, f)
		if err := f.copy(ctx); err != nil {
			l.err = fmt.Errorf("copy file %q for the worker process: %w", f.Name, err)
		}
	}
	return l
}

func (f *fileMessage) copy(ctx context.Context) error {
	content, err := f.Open(ctx)
	if err != nil {
		return err
	}
	defer content.Close()
	local, err := os.OpenFile(f.Path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(local, content)
	return errors.Join(err, local.Close())
}

func (l *localFiles) remove() {
	if l.dir != "" {
		_ = os.RemoveAll(l.dir) // removeOldFiles tries again
	}
}

// removeOldFiles removes the folders that killed programs have left. No handler runs for as long as their age.
var removeOldFiles = sync.OnceFunc(func() {
	dirs, _ := filepath.Glob(filepath.Join(os.TempDir(), filesPattern))
	for _, dir := range dirs {
		if info, err := os.Lstat(dir); err == nil && time.Since(info.ModTime()) > 2*maxTimeout {
			_ = os.RemoveAll(dir) // it may be another user's
		}
	}
})
