package backups

import (
	"bytes"
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/consensus/backup"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/encryption"
	"github.com/edri-io/edri/store"
)

// ErrDamaged says that data differs from the bytes written. Errors that match it name
// the damaged part.
var ErrDamaged = store.ErrCorrupt

// Info is a backup's description of itself.
type Info struct {
	Path    string         `json:"path"`
	ID      string         `json:"id"`
	Created time.Time      `json:"created"`
	Node    string         `json:"node"`
	Epoch   string         `json:"epoch"`
	Index   uint64         `json:"index,string"`
	First   event.Position `json:"first_position,string"`
	Last    event.Position `json:"last_position,string"`
	Bytes   int64          `json:"bytes"` // of the file
	// Segments counts the segments of the history, and Here those that are in this file.
	Segments int `json:"segments"`
	Here     int `json:"segments_here"`
	// Since are the names of the earlier backups that hold the other segments.
	Since []string `json:"since,omitempty"`
}

func newBackupInfo(f *backup.File) Info {
	info := Info{
		Path: f.Path(), ID: f.ID, Created: f.Created, Node: f.Node, Epoch: f.Epoch,
		Index: f.Index, First: f.First, Last: f.Last, Bytes: f.Size(), Segments: len(f.Segments),
	}
	for i := range f.Segments {
		if f.Segments[i].Part != nil {
			info.Here++
		}
	}
	for _, a := range f.Since {
		info.Since = append(info.Since, a.Name)
	}
	return info
}

// Options are the arguments of Take.
type Options struct {
	Path  string // of the file, which must not exist
	Since string // path of the backup that this one adds to; empty: none
	Rate  int64  // bytes read per second; 0: no limit
	Stale bool   // see client.BackupOptions
	// Progress, if not nil, is called with the bytes received and the bytes checked so far.
	Progress func(received, checked int64)
	// KeyFile is the path of the file with the encryption keys. It must be set exactly if the node encrypts backups.
	KeyFile string
}

// ErrExists says that the target file already exists.
var ErrExists = errors.New("exists already")

// Take fetches a backup from a node and saves it at o.Path. It writes a temporary file, syncs
// it, checks it and then renames it. So the path has either a complete backup or no file.
func Take(ctx context.Context, c *client.Client, o Options) (Info, error) {
	if _, err := os.Lstat(o.Path); !errors.Is(err, os.ErrNotExist) {
		if err == nil {
			err = ErrExists
		}
		return Info{}, fmt.Errorf("back up to %s: %w", o.Path, err)
	}
	keys, err := encryption.ReadKeys(o.KeyFile)
	if err != nil {
		return Info{}, err
	}
	request := client.BackupOptions{Rate: o.Rate, Stale: o.Stale}
	if o.Since != "" {
		if request.Since, err = earlier(o.Since, keys); err != nil {
			return Info{}, err
		}
	}
	temp := store.TempPath(o.Path)
	info, err := receiveBackup(ctx, c, request, temp, o, keys)
	if err == nil {
		err = store.Rename(nil, temp, o.Path)
	}
	if err != nil {
		return Info{}, errors.Join(fmt.Errorf("back up to %s: %w", o.Path, err), removeFile(temp))
	}
	info.Path = o.Path
	return info, nil
}

func removeFile(path string) error {
	if err := os.Remove(path); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}

// earlier lists a backup and those before it, with the sealed segments of each.
func earlier(path string, keys *encryption.Keys) ([]client.EarlierBackup, error) {
	f, err := backup.OpenWithKeys(path, keys)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	var all []client.EarlierBackup
	at := map[string]int{}
	for _, a := range append(f.Since, backup.Ancestor{ID: f.ID, Name: f.Name()}) {
		at[a.ID] = len(all)
		all = append(all, client.EarlierBackup{ID: a.ID, Name: a.Name})
	}
	for _, s := range f.Segments {
		id := cmp.Or(s.In, f.ID)
		digest, err := hex.DecodeString(s.Digest)
		if s.Sealed && err == nil && len(digest) == 32 {
			b := &all[at[id]]
			b.Digests = append(b.Digests, [32]byte(digest))
		}
	}
	return all, nil
}

func receiveBackup(ctx context.Context, c *client.Client, request client.BackupOptions, temp string, o Options, keys *encryption.Keys) (Info, error) {
	file, err := os.OpenFile(temp, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return Info{}, err
	}
	var received int64
	err = c.Backup(ctx, request, func() (io.Writer, error) {
		received = 0
		if err := file.Truncate(0); err != nil {
			return nil, err
		}
		_, err := file.Seek(0, io.SeekStart)
		return writerFunc(func(p []byte) (int, error) {
			if received == 0 {
				if err := checkEncryption(p, keys); err != nil {
					return 0, err
				}
			}
			n, err := file.Write(p)
			received += int64(n)
			o.report(received, 0)
			return n, err
		}), err
	})
	if err == nil {
		err = file.Sync()
	}
	if err := errors.Join(err, file.Close()); err != nil {
		return Info{}, err
	}
	return verifyFile(ctx, temp, keys, VerifyOptions{Rate: o.Rate, Progress: func(n int64) { o.report(received, n) }})
}

func (o *Options) report(received, checked int64) {
	if o.Progress != nil {
		o.Progress(received, checked)
	}
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(p []byte) (int, error) { return f(p) }

// ErrMissingKey says that a backup or an archive is encrypted with a key that was not given.
var ErrMissingKey = encryption.ErrKey

// checkEncryption refuses a backup by its first bytes if the keys cannot decrypt it. A caller with keys expects
// encryption, so an unencrypted backup is refused too.
func checkEncryption(head []byte, keys *encryption.Keys) error {
	if encryption.IsEncrypted(bytes.NewReader(head)) {
		return keys.CheckHeader(head)
	}
	if keys != nil {
		return errors.New("a key file is given, but the node does not encrypt backups; give each node the setting backup-key")
	}
	return nil
}
