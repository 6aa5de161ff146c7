package blobs

import (
	"cmp"
	"context"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/format/blob"
	"github.com/edri-io/edri/internal/format/ops"
)

// Node is the part of a node that a Store needs; see consensus.Node.
type Node interface {
	Propose(ctx context.Context, op uint32, body []byte) error
	ProposeBulk(ctx context.Context, op uint32, body []byte) error
	Await(ctx context.Context, linearizable bool, min event.Position) error
	View() *core.View
}

// Store validates the calls of the service edri.v1.Blobs, and executes them at a node. It checks no permissions. It
// implements blobio.Store.
type Store struct {
	Node Node
	// Patience is how long a call is repeated while the cluster is unavailable. With 0, the caller must repeat it.
	Patience time.Duration
	// Rename returns the name of the blob that a put with a name makes. If it is nil, the two names are equal.
	Rename func(ctx context.Context, node Node, name string) (string, error)
}

// Begin begins an upload. It returns the blob instead, if o.SHA256 names an existing blob.
func (s Store) Begin(ctx context.Context, u blob.Upload, o blob.Options) (*blob.Info, error) {
	if err := cmp.Or(u.Check(), o.Check()); err != nil {
		return nil, err
	}
	begin := op{Upload: u, Options: o}
	if err := s.setRename(ctx, &begin); err != nil {
		return nil, err
	}
	if err := s.propose(ctx, s.Node.ProposeBulk, ops.BeginBlob, &begin); err != nil || o.SHA256 == "" {
		return nil, err
	}
	v := s.Node.View()
	defer v.Close()
	// If an upload has begun, only Finish compares its lifetime with that of a blob which has appeared since.
	if upload, err := readEntry(viewTable{v}, uploadKey(u)); upload != nil || err != nil {
		return nil, err
	}
	existing, err := readEntry(viewTable{v}, begin.blobKey())
	if existing == nil || err != nil {
		return nil, cmp.Or[error](err, event.Errorf(event.CodeUnavailable, "blob %q was deleted during the put; try again", u.Name))
	}
	return new(existing.info()), nil
}

// Write stores a chunk. If the blob or the quota is full, it deletes the upload.
func (s Store) Write(ctx context.Context, u blob.Upload, index int, data []byte) error {
	if err := u.Check(); err != nil {
		return err
	}
	if len(data) == 0 || len(data) > blob.ChunkBytes {
		return event.Errorf(event.CodeInvalid, "a chunk of %d bytes: a blob's chunks have %d bytes, and the last one 1 to %[2]d", len(data), blob.ChunkBytes)
	}
	err := blob.CheckSize(int64(index)*blob.ChunkBytes + int64(len(data)))
	if err == nil {
		err = s.propose(ctx, s.Node.ProposeBulk, ops.WriteBlob, &op{Upload: u, index: index, data: data})
	}
	switch event.CodeOf(err) {
	case event.CodeTooLarge, event.CodeQuotaExceeded:
		_ = s.Abort(ctx, u) // if this fails, the upload's timer deletes it
	}
	return err
}

// Finish turns an upload into a blob.
func (s Store) Finish(ctx context.Context, u blob.Upload, size int64, sha256 string) (blob.Info, error) {
	if err := cmp.Or(u.Check(), blob.CheckSize(size), blob.CheckDigest(sha256)); err != nil {
		return blob.Info{}, err
	}
	finish := op{Upload: u, Size: size, SHA256: sha256}
	if err := s.setRename(ctx, &finish); err != nil {
		return blob.Info{}, err
	}
	if err := s.propose(ctx, s.Node.Propose, ops.FinishBlob, &finish); err != nil {
		return blob.Info{}, err
	}
	info, _, err := s.read(finish.blobID(), 0, 0)
	return info, err
}

func (s Store) setRename(ctx context.Context, o *op) error {
	if s.Rename == nil {
		return nil
	}
	return s.repeat(ctx, func() error {
		name, err := s.Rename(ctx, s.Node, o.Name)
		if name == o.Name || err != nil {
			return err
		}
		o.rename = name
		return blob.Upload{Name: name, Key: o.Key}.Check() // the name may have become too long
	})
}

// Abort deletes an upload, if it exists.
func (s Store) Abort(ctx context.Context, u blob.Upload) error {
	if err := u.Check(); err != nil {
		return err
	}
	return s.propose(ctx, s.Node.Propose, ops.AbortBlob, &op{Upload: u})
}

// Delete deletes a blob, if it exists.
func (s Store) Delete(ctx context.Context, id string) error {
	name, sha256, err := blob.Split(id)
	if err != nil {
		return err
	}
	return s.propose(ctx, s.Node.Propose, ops.DeleteBlob, &op{Name: name, SHA256: sha256})
}

// Release removes a run's claim to a blob, and deletes the blob with its last claim.
func (s Store) Release(ctx context.Context, id string, origin uint64) error {
	name, sha256, err := blob.Split(id)
	if err != nil {
		return err
	}
	return s.propose(ctx, s.Node.Propose, ops.DeleteBlob, &op{Name: name, SHA256: sha256, origin: origin})
}

// SetQuota sets the quota, in bytes.
func (s Store) SetQuota(ctx context.Context, bytes int64) error {
	if bytes < 1 {
		return event.Errorf(event.CodeInvalid, "quota of blobs %d: must be at least 1 byte", bytes)
	}
	return s.propose(ctx, s.Node.Propose, ops.SetBlobQuota, &op{Size: bytes})
}

// Read returns a piece of a blob. The node catches up with the leader before the first piece, so that a deleted blob
// stays deleted, and before it answers not_found.
func (s Store) Read(ctx context.Context, id string, offset int64, length int) (blob.Info, []byte, error) {
	if _, _, err := blob.Split(id); err != nil {
		return blob.Info{}, nil, err
	}
	if length > blob.MaxReadBytes {
		return blob.Info{}, nil, event.TooLarge("piece of a blob in bytes", int64(length), blob.MaxReadBytes)
	}
	if offset > 0 {
		if info, data, err := s.read(id, offset, length); event.CodeOf(err) != event.CodeNotFound {
			return info, data, err
		}
	}
	if err := s.repeat(ctx, func() error { return s.Node.Await(ctx, true, 0) }); err != nil {
		return blob.Info{}, nil, err
	}
	return s.read(id, offset, length)
}

func (s Store) read(id string, offset int64, length int) (blob.Info, []byte, error) {
	v := s.Node.View()
	defer v.Close()
	return Read(v, id, offset, length)
}

func (s Store) propose(ctx context.Context, send func(context.Context, uint32, []byte) error, number uint32, o *op) error {
	body := o.encode()
	return s.repeat(ctx, func() error { return send(ctx, number, body) })
}

// repeat calls try until it succeeds, its error is final, or the patience is over.
func (s Store) repeat(ctx context.Context, try func() error) error {
	until := time.Now().Add(s.Patience)
	pauses := timing.Backoff{First: 10 * time.Millisecond, Max: 500 * time.Millisecond}
	for {
		err := try()
		switch event.CodeOf(err) {
		case event.CodeUnavailable, event.CodeNotLeader, event.CodeOverloaded, event.CodeOutcomeUnknown:
			if time.Now().Before(until) && timing.Sleep(ctx, pauses.Next()) == nil {
				continue
			}
		}
		return err
	}
}
