package archive

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"path"

	"github.com/edri-io/edri/internal/base/encryption"
	"github.com/edri-io/edri/internal/base/objects"
)

// Encrypted returns a store whose Put encrypts and whose Get decrypts each object that has a key id in its
// name. Other objects pass through, and lists show the stored sizes. keys may be nil.
func Encrypted(store objects.Store, keys *encryption.Keys) objects.Store {
	return encrypted{store, keys}
}

type encrypted struct {
	objects.Store
	keys *encryption.Keys
}

// Unwrap lets package objects tell a bucket from a folder.
func (e encrypted) Unwrap() objects.Store { return e.Store }

// Put implements objects.Store. It holds the encrypted object in memory.
func (e encrypted) Put(ctx context.Context, object string, content io.ReaderAt, size int64) error {
	f, _ := parseObject(object)
	hasData := size > 0 && f.Kind != Mark && path.Base(path.Dir(object)) != KeepFolder
	if hasData && f.Key != e.keys.Current() {
		return fmt.Errorf("put %s: the name lacks the current key id %s", object, e.keys.Current())
	}
	if f.Key.IsZero() {
		return e.Store.Put(ctx, object, content, size)
	}
	stored := bytes.NewBuffer(make([]byte, 0, f.storedSize(size)))
	err := e.keys.Encrypt(stored, func(w io.Writer) error {
		_, err := io.CopyN(w, io.NewSectionReader(content, 0, size), size)
		return err
	})
	if err != nil {
		return fmt.Errorf("encrypt %s: %w", object, err)
	}
	return e.Store.Put(ctx, object, bytes.NewReader(stored.Bytes()), int64(stored.Len()))
}

// Get implements objects.Store. A whole object takes one request. A part takes up to two more, for the header and
// the last chunk.
func (e encrypted) Get(ctx context.Context, object string, offset, length int64) ([]byte, error) {
	f, _ := parseObject(object)
	if f.Key.IsZero() {
		return e.Store.Get(ctx, object, offset, length)
	}
	if err := e.keys.Check(f.Key); err != nil {
		return nil, err
	}
	size := contentSize(f)
	start, end := encryption.Range(offset, offset+length, size)
	stored := &storedObject{start: start, get: func(offset, length int64) ([]byte, error) {
		return e.Store.Get(ctx, object, offset, length)
	}}
	var err error
	if stored.fetched, err = stored.get(start, end-start); err != nil {
		return nil, err
	}
	damaged := fmt.Errorf("%s is %w", object, ErrDamaged)
	content, err := e.keys.Decrypt(stored, f.storedSize(size), damaged)
	if errors.Is(err, encryption.ErrKey) {
		return nil, fmt.Errorf("%w: its header does not match the key id in its name", damaged)
	}
	if err != nil {
		return nil, err
	}
	data := make([]byte, length)
	_, err = content.ReadAt(data, offset)
	return data, err
}

// contentSize returns the size of an encrypted object's content, given the result of parseObject.
func contentSize(f File) int64 {
	switch {
	case f.Kind == Entries:
		return f.Bytes
	case f.Size == 0:
		return PieceBytes
	}
	return f.pieceSize(f.pieces() - 1)
}

// storedSize returns the size that a list shows for an object of this file.
func (n Name) storedSize(content int64) int64 {
	if n.Key.IsZero() {
		return content
	}
	return encryption.Size(content)
}

// withContentSize replaces the listed size of encrypted entries with the size of their content.
func (f File) withContentSize() (File, error) {
	if f.Key.IsZero() {
		return f, nil
	}
	if f.Size != f.storedSize(f.Bytes) {
		return f, fmt.Errorf("%s is %w: it has %d bytes", f, ErrDamaged, f.Size)
	}
	return File{f.Name, f.Bytes}, nil
}

// storedObject reads an object. One range of it is already fetched.
type storedObject struct {
	get     func(offset, length int64) ([]byte, error)
	start   int64
	fetched []byte
}

func (o *storedObject) ReadAt(p []byte, offset int64) (int, error) {
	if at := offset - o.start; at >= 0 && at+int64(len(p)) <= int64(len(o.fetched)) {
		return copy(p, o.fetched[at:]), nil
	}
	data, err := o.get(offset, int64(len(p)))
	if err != nil {
		return 0, err
	}
	return copy(p, data), nil
}
