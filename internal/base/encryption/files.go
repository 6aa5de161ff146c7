package encryption

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"filippo.io/age"
)

// An age file has a header, and then its content in chunks. Each chunk ends with a tag.
const (
	// headerBytes is the size of a header with one X25519 recipient, including the nonce after it.
	headerBytes = 184
	chunkBytes  = 64 << 10
	tagBytes    = 16

	magic = "age-encryption.org/"
)

// Size returns the encrypted size of a content that is not empty.
func Size(content int64) int64 {
	chunks := (content + chunkBytes - 1) / chunkBytes
	return headerBytes + content + chunks*tagBytes
}

// Range returns the bytes [start, end) of an encrypted file that hold the bytes [from, to) of its content.
// size is the size of the whole content. A range from the first chunk includes the header.
func Range(from, to, size int64) (start, end int64) {
	if from >= chunkBytes {
		start = Size(from - from%chunkBytes)
	}
	chunks := (to + chunkBytes - 1) / chunkBytes
	return start, Size(min(size, chunks*chunkBytes))
}

// IsEncrypted reports whether a file begins like an age file.
func IsEncrypted(file io.ReaderAt) bool {
	head := make([]byte, len(magic))
	n, _ := file.ReadAt(head, 0) // the caller meets an error again when it reads the file
	return string(head[:n]) == magic
}

// Encrypt encrypts all bytes that write produces into a file. Without keys, it passes the bytes on.
func (k *Keys) Encrypt(file io.Writer, write func(io.Writer) error) error {
	if k == nil {
		return write(file)
	}
	w, err := age.Encrypt(file, k.recipient)
	if err != nil {
		return err
	}
	if err := write(w); err != nil {
		return err
	}
	return w.Close()
}

// CheckHeader returns ErrKey if these keys cannot decrypt the encrypted file that begins with head.
func (k *Keys) CheckHeader(head []byte) error {
	if k == nil {
		return errNoKeyFile
	}
	_, err := age.Decrypt(bytes.NewReader(head), k.identities...)
	if isWrongKey(err) {
		return errWrongKey
	}
	return err
}

var (
	errNoKeyFile = fmt.Errorf("%w: the data is encrypted, and no key file is given (--key-file)", ErrKey)
	errWrongKey  = fmt.Errorf("%w: the data is encrypted with a key that is not in the key file", ErrKey)
)

func isWrongKey(err error) bool {
	_, wrong := errors.AsType[*age.NoIdentityMatchError](err)
	return wrong
}

// Decrypt returns the content of an encrypted file. If the file was changed, the errors of Decrypt and of
// later reads wrap damaged. If reading the file fails, they return that error unchanged.
func (k *Keys) Decrypt(file io.ReaderAt, size int64, damaged error) (*io.SectionReader, error) {
	if k == nil {
		return nil, errNoKeyFile
	}
	r := &reader{file: watchedFile{ReaderAt: file}, damaged: damaged}
	content, contentSize, err := age.DecryptReaderAt(&r.file, size, k.identities...)
	if err != nil {
		return nil, r.explain(err)
	}
	r.content = content
	return io.NewSectionReader(r, 0, contentSize), nil
}

type reader struct {
	file    watchedFile
	content io.ReaderAt
	damaged error
}

func (r *reader) ReadAt(p []byte, offset int64) (int, error) {
	n, err := r.content.ReadAt(p, offset)
	if n == len(p) {
		return n, nil
	}
	return n, r.explain(err)
}

func (r *reader) explain(err error) error {
	switch {
	case r.file.failure != nil:
		return r.file.failure
	case isWrongKey(err):
		return errWrongKey
	}
	return fmt.Errorf("%w: %v", r.damaged, err)
}

// watchedFile remembers a failed read, because the errors of age do not tell it from damage.
type watchedFile struct {
	io.ReaderAt
	failure error
}

func (w *watchedFile) ReadAt(p []byte, offset int64) (int, error) {
	n, err := w.ReaderAt.ReadAt(p, offset)
	if n < len(p) {
		w.failure = err
	}
	return n, err
}
