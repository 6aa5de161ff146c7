package backups

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/encryption"
	"github.com/edri-io/edri/internal/base/objects"
	"github.com/edri-io/edri/internal/fault"
	"github.com/edri-io/edri/server/backups/internal/restorer"
	"github.com/edri-io/edri/server/config"
)

// archivePatience is the longest outage of an archive that a restore outlasts.
const archivePatience = 2 * time.Minute

// ArchiveOptions name an archive for Restore and VerifyArchive. Both only read it.
type ArchiveOptions struct {
	// Place is a folder, or s3://BUCKET/PREFIX?endpoint=URL.
	Place string
	// SecretFile is the path of a file with a bucket's keys, or "aws" for the machine's role. Default:
	// the AWS_ variables of the environment.
	SecretFile string
	// Epoch is needed if the archive has several clusters, or for a target from before an earlier restore.
	Epoch string
}

// Replayed says how a state was rebuilt from an archive.
type Replayed struct {
	Base     string         `json:"base"`            // its name in the archive
	Time     time.Time      `json:"time"`            // of the last commit
	Position event.Position `json:"position,string"` // of the last event
	Events   uint64         `json:"events"`          // that were replayed after the base
	Hashes   int            `json:"hashes"`          // how many of the cluster's state hashes were compared
	Hash     uint64         `json:"hash,string"`     // of the state at the end
	// Warnings name damaged objects that the restore could do without, and later erasures.
	Warnings []string `json:"warnings,omitempty"`
}

func replayed(r restorer.Result) *Replayed {
	return &Replayed{
		Base: r.Base.String(), Time: time.Unix(0, r.Meta.Stamp).UTC(), Position: r.Meta.Mark.Last,
		Events: uint64(r.Meta.Mark.Last - r.Base.Position), Hashes: r.Hashes, Hash: r.Meta.Hash, Warnings: r.Warnings,
	}
}

func (o ArchiveOptions) open(ctx context.Context, keys *encryption.Keys, target restorer.Target, progress func(bytes int)) (*restorer.Source, error) {
	store, err := objects.OpenExisting(o.Place, objects.WithSecretFile(o.SecretFile))
	if errors.Is(err, objects.ErrNoCredentials) {
		return nil, fmt.Errorf("%w: %w; give --archive-secret FILE, or set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY", config.ErrConfig, err)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: archive: %w", config.ErrConfig, err)
	}
	mux, err := offlineMachines()
	if err != nil {
		return nil, err
	}
	cfg := restorer.Config{Store: store, Keys: keys, Target: target, Machines: mux, Progress: progress, Patience: archivePatience}
	if o.Epoch != "" {
		cfg.Epoch, err = event.ParseEpoch(o.Epoch)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", config.ErrConfig, err)
		}
	}
	return restorer.Open(ctx, cfg)
}

func (o *RestoreOptions) fromArchive(ctx context.Context, keys *encryption.Keys) (RestoreInfo, error) {
	source, err := o.Archive.open(ctx, keys, restorer.Target{Time: o.AtTime, Position: o.AtPosition}, o.counter(0))
	if err != nil {
		return RestoreInfo{}, err
	}
	if err := source.Check(); err != nil {
		return RestoreInfo{}, err
	}
	var result restorer.Result
	info, err := o.restore(ctx, func(ctx context.Context, seam fault.Seam, dir string) (err error) {
		result, err = source.Fill(ctx, seam, dir)
		return err
	})
	if err != nil {
		return RestoreInfo{}, err
	}
	info.Backup = result.Base.ID.String()
	info.Archive = replayed(result)
	return info, nil
}

// VerifyArchiveOptions are the arguments of VerifyArchive.
type VerifyArchiveOptions struct {
	Archive ArchiveOptions // the location and settings of the continuous backup
	// TempDir needs room for the data of one node. Default: the system's temporary folder.
	TempDir string
	// Progress, if not nil, is told of the bytes that are read.
	Progress func(bytes int)
	// KeyFile is the path of the file with the encryption keys. It is needed if the data is encrypted.
	KeyFile string
}

// VerifiedArchive is the result of VerifyArchive.
type VerifiedArchive struct {
	Epoch    string    `json:"epoch"`
	Files    int       `json:"files"`              // that were read and checked
	From     time.Time `json:"from,omitzero"`      // of the oldest base
	Restored *Replayed `json:"restored,omitempty"` // nil: the archive's end is out of reach
	Problems []string  `json:"problems,omitempty"`
}

// VerifyArchive checks each object that a restore to any time needs, and restores the archive's end into
// a temporary folder. It needs no running node. If it finds problems, it returns them with ErrDamaged.
func VerifyArchive(ctx context.Context, o VerifyArchiveOptions) (VerifiedArchive, error) {
	keys, err := encryption.ReadKeys(o.KeyFile)
	if err != nil {
		return VerifiedArchive{}, err
	}
	source, err := o.Archive.open(ctx, keys, restorer.Target{}, o.Progress)
	if err != nil {
		return VerifiedArchive{}, err
	}
	dir, err := os.MkdirTemp(o.TempDir, "edri-verify-")
	if err != nil {
		return VerifiedArchive{}, fmt.Errorf("create a temporary folder: %w", err)
	}
	report, err := source.Verify(ctx, dir)
	if err := errors.Join(err, os.RemoveAll(dir)); err != nil {
		return VerifiedArchive{}, err
	}
	verified := VerifiedArchive{Epoch: source.Epoch().String(), Files: report.Files, Problems: report.Problems}
	if len(report.Spans) > 0 {
		verified.From = time.Unix(0, report.Spans[0].From.Stamp).UTC()
	}
	if report.Restored != nil {
		verified.Restored = replayed(*report.Restored)
	}
	if len(verified.Problems) > 0 {
		return verified, fmt.Errorf("verify the archive: %w", ErrDamaged)
	}
	return verified, nil
}
