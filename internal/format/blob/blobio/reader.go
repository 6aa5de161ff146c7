package blobio

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"hash"
	"io"
	"io/fs"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/blob"
)

// Reader reads a blob in pieces of 1 MiB. If it reads the blob from its beginning to its end, it compares the bytes with
// the digest in the id, and withholds the last piece of a wrong content. A Reader is not for concurrent use.
type Reader struct {
	ctx   context.Context
	store Store
	info  blob.Info

	offset  int64  // of the next Read
	piece   []byte // the bytes that were fetched last
	pieceAt int64  // the offset of piece
	digest  hash.Hash
	hashed  int64 // digest has the bytes before this offset
	err     error // ends all reads
}

var _ io.ReadSeekCloser = (*Reader)(nil)

// Open fetches the first piece of a blob. The reader works until ctx ends.
func Open(ctx context.Context, s Store, id string) (*Reader, error) {
	if _, _, err := blob.Split(id); err != nil {
		return nil, err
	}
	r := &Reader{ctx: ctx, store: s, digest: sha256.New()}
	r.info.ID = id
	if err := r.fetch(); err != nil {
		return nil, err
	}
	return r, nil
}

// Info describes the blob.
func (r *Reader) Info() blob.Info { return r.info }

// Read implements io.Reader. The error is not_found if the blob is deleted meanwhile.
func (r *Reader) Read(p []byte) (int, error) {
	if r.err != nil {
		return 0, r.err
	}
	if r.offset >= r.info.Size {
		return 0, io.EOF
	}
	if r.offset < r.pieceAt || r.offset >= r.pieceAt+int64(len(r.piece)) {
		if err := r.fetch(); err != nil {
			return 0, err
		}
	}
	n := copy(p, r.piece[r.offset-r.pieceAt:])
	r.offset += int64(n)
	return n, nil
}

// fetch gets the piece that begins at r.offset.
func (r *Reader) fetch() error {
	info, piece, err := r.store.Read(r.ctx, r.info.ID, r.offset, blob.MaxReadBytes)
	if err != nil {
		return err
	}
	if int64(len(piece)) != min(blob.MaxReadBytes, info.Size-r.offset) || info.ID != r.info.ID {
		return event.Errorf(event.CodeInternal, "blob %s: the cluster has sent a wrong piece for offset %d", r.info.ID, r.offset)
	}
	if r.offset == r.hashed {
		r.digest.Write(piece)
		r.hashed += int64(len(piece))
		_, want, _ := blob.Split(info.ID) // Open has checked the id
		if r.hashed == info.Size && hex.EncodeToString(r.digest.Sum(nil)) != want {
			r.err = event.Errorf(event.CodeInternal, "blob %s does not have the SHA-256 in its id; delete it, and put it again", info.ID)
			return r.err
		}
	}
	r.info, r.piece, r.pieceAt = info, piece, r.offset
	return nil
}

// Seek implements io.Seeker.
func (r *Reader) Seek(offset int64, whence int) (int64, error) {
	switch whence {
	case io.SeekCurrent:
		offset += r.offset
	case io.SeekEnd:
		offset += r.info.Size
	}
	if offset < 0 {
		return 0, fmt.Errorf("seek in blob %s: offset %d is negative", r.info.ID, offset)
	}
	r.offset = offset
	return offset, nil
}

// Close frees the reader's memory.
func (r *Reader) Close() error {
	r.piece, r.err = nil, fs.ErrClosed
	return nil
}
