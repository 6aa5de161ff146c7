package backups

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/edri-io/edri/consensus/backup"
	"github.com/edri-io/edri/internal/base/encryption"
	"github.com/edri-io/edri/internal/base/pace"
)

// VerifyOptions say how Verify reads.
type VerifyOptions struct {
	Rate     int64            // bytes per second; 0: no limit
	Progress func(read int64) // may be nil. Each byte is read twice
	// KeyFile is the path of the file with the encryption keys. It is needed if the data is encrypted.
	KeyFile string
}

// DamageError names the parts of a backup, or the files of a data directory, that
// are damaged. It matches ErrDamaged.
type DamageError struct {
	Path  string
	Parts []Damage
}

// Damage is one damaged part.
type Damage struct {
	Part   string `json:"part"`
	Reason string `json:"reason"`
}

func (e *DamageError) Error() string {
	parts := make([]string, len(e.Parts))
	for i, d := range e.Parts {
		parts[i] = d.Part + ": " + d.Reason
	}
	return fmt.Sprintf("%s is damaged: %s", e.Path, strings.Join(parts, "; "))
}

// Is makes errors.Is(err, ErrDamaged) true.
func (e *DamageError) Is(target error) bool { return target == ErrDamaged }

// Verify reads and checks a whole backup. It does not check the earlier backups that this one
// needs. If it finds damage, it returns a *DamageError together with the info.
func Verify(ctx context.Context, path string, o VerifyOptions) (Info, error) {
	keys, err := encryption.ReadKeys(o.KeyFile)
	if err != nil {
		return Info{}, err
	}
	return verifyFile(ctx, path, keys, o)
}

func verifyFile(ctx context.Context, path string, keys *encryption.Keys, o VerifyOptions) (Info, error) {
	f, err := backup.OpenWithKeys(path, keys)
	if err != nil {
		return Info{}, err
	}
	defer f.Close()
	// The context ends the reading; a wait that is cut short needs no telling.
	p := pace.New(ctx, o.Rate, nil)
	total := int64(0)
	damage, err := f.Verify(ctx, func(n int) {
		total += int64(n)
		if o.Progress != nil {
			o.Progress(total)
		}
		_ = p.Wait(n)
	})
	if err != nil {
		return Info{}, err
	}
	return newBackupInfo(f), damageError(path, damage)
}

func damageError(path string, damage []backup.Damage) error {
	if len(damage) == 0 {
		return nil
	}
	e := &DamageError{Path: filepath.Clean(path)}
	for _, d := range damage {
		e.Parts = append(e.Parts, Damage{d.Part, d.Err.Error()})
	}
	return e
}
