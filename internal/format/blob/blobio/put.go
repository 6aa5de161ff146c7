package blobio

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/blob"
)

const (
	// chunksAhead is how many chunks a put has in flight. That is more than a busy node proposes at a time, so that it has
	// the next chunk when it has stored one. A put needs chunksAheadAlone to do the same for an idle node.
	chunksAhead, chunksAheadAlone = 4, 12
	// abortTimeout limits the cleanup of a failed put. The cluster deletes an upload that is left behind after an hour.
	abortTimeout = 3 * time.Second
)

// puts counts this process's puts that are writing chunks. Only the first has chunksAheadAlone, which bounds their memory.
var puts atomic.Int64

// Put stores the content as a blob. If it fails, it deletes the upload.
func Put(ctx context.Context, s Store, name string, content io.Reader, o blob.Options) (blob.Blob, error) {
	u, announced := blob.Upload{Name: name, Key: rand.Text()}, o
	if seeker, ok := content.(io.Seeker); ok && o.Size == 0 {
		size, err := remaining(seeker)
		if err != nil {
			return blob.Blob{}, fmt.Errorf("measure the content of blob %q: %w", name, err)
		}
		announced.Size = size
	}
	if err := cmp.Or(u.Check(), announced.Check()); err != nil {
		return blob.Blob{}, err
	}
	existing, err := s.Begin(ctx, u, announced)
	if err != nil {
		if ctx.Err() != nil { // the upload may have begun, and would hold its part of the quota
			abort(ctx, s, u)
		}
		return blob.Blob{}, err
	}
	if existing != nil {
		return existing.Blob, nil
	}
	info, err := upload(ctx, s, u, content, o)
	if err != nil {
		abort(ctx, s, u)
	}
	return info.Blob, err
}

func abort(ctx context.Context, s Store, u blob.Upload) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), abortTimeout)
	defer cancel()
	_ = s.Abort(ctx, u) // see abortTimeout
}

// remaining returns the number of bytes after the current offset. It returns 0 for a file that cannot seek, such as a pipe.
func remaining(s io.Seeker) (int64, error) {
	at, err := s.Seek(0, io.SeekCurrent)
	if err != nil {
		return 0, nil
	}
	end, err := s.Seek(0, io.SeekEnd)
	if err != nil {
		return 0, nil
	}
	_, err = s.Seek(at, io.SeekStart)
	return max(end-at, 0), err
}

func upload(ctx context.Context, s Store, u blob.Upload, content io.Reader, o blob.Options) (blob.Info, error) {
	digest := sha256.New()
	size, err := writeChunks(ctx, s, u, io.TeeReader(content, digest))
	sum := hex.EncodeToString(digest.Sum(nil))
	switch {
	case err != nil:
		return blob.Info{}, err
	case o.Size != 0 && size != o.Size:
		return blob.Info{}, event.Errorf(event.CodeInvalid, "the content of blob %q has %d bytes, but %d were announced", u.Name, size, o.Size)
	case o.SHA256 != "" && sum != o.SHA256:
		return blob.Info{}, event.Errorf(event.CodeInvalid, "the content of blob %q has the SHA-256 %s, but %s was announced", u.Name, sum, o.SHA256)
	}
	return s.Finish(ctx, u, size, sum)
}

// written is the outcome of one chunk's write. It hands the chunk's buffer back.
type written struct {
	buffer []byte
	err    error
}

func writeChunks(ctx context.Context, s Store, u blob.Upload, content io.Reader) (size int64, err error) {
	ahead := chunksAhead
	if puts.Add(1) == 1 {
		ahead = chunksAheadAlone
	}
	defer puts.Add(-1)
	free := make(chan written, ahead)
	for range ahead {
		free <- written{}
	}
	var writes sync.WaitGroup
	for index, atEnd := 0, false; !atEnd && err == nil; index++ {
		slot := <-free
		if slot.err != nil {
			err = slot.err
			break
		}
		var chunk []byte
		chunk, atEnd, err = nextChunk(content, slot.buffer)
		size += int64(len(chunk))
		if err != nil {
			err = fmt.Errorf("read the content of blob %q: %w", u.Name, err)
		} else if len(chunk) > 0 {
			writes.Go(func() { free <- written{chunk, s.Write(ctx, u, index, chunk)} })
		}
	}
	writes.Wait()
	close(free)
	for slot := range free {
		// A refusal deletes the upload, so the other writes fail with not_found. Report the refusal.
		if slot.err != nil && (err == nil || event.CodeOf(err) == event.CodeNotFound) {
			err = slot.err
		}
	}
	return size, err
}

// nextChunk fills the buffer, which may be nil. io.ReadFull cannot serve, because it reports a short last chunk with
// the same error as an HTTP body that was cut off.
func nextChunk(content io.Reader, buffer []byte) (chunk []byte, atEnd bool, err error) {
	if buffer == nil {
		buffer = make([]byte, blob.ChunkBytes)
	}
	filled := 0
	for filled < len(buffer) && err == nil {
		var n int
		n, err = content.Read(buffer[filled:])
		filled += n
	}
	if err == io.EOF {
		return buffer[:filled], true, nil
	}
	return buffer[:filled], false, err
}
