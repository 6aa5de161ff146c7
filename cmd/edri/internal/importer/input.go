package importer

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
)

// input is the data to import.
type input struct {
	path   string
	reader io.Reader
	file   *os.File // nil: not a plain file
	size   int64    // 0: not known
	before os.FileInfo
	spool  *os.File // a copy of a pipe, if content has made one
	parts  []string // the files of a folder, which has no reader
}

func openInput(ctx context.Context, path string, stdin io.Reader) (*input, error) {
	if path == "-" {
		return &input{path: path, reader: stdin}, nil
	}
	file, err := interruptibly(ctx, func() (*os.File, error) { return os.Open(path) })
	if err != nil {
		return nil, fmt.Errorf("open input: %w", err)
	}
	info, err := file.Stat()
	if err != nil {
		_ = file.Close() // nothing was read
		return nil, fmt.Errorf("open input: %w", err)
	}
	if info.IsDir() {
		_ = file.Close()
		return openFolder(ctx, path)
	}
	if !info.Mode().IsRegular() {
		return &input{path: path, reader: file}, nil
	}
	return &input{path: path, reader: file, file: file, size: info.Size(), before: info}, nil
}

func (in *input) close() {
	if in.file != nil {
		_ = in.file.Close() // only read
	}
	if in.spool != nil {
		_ = in.spool.Close() // it has no name
	}
}

// isPipe reports whether the input has no path under which it can be read again.
func (in *input) isPipe() bool { return in.file == nil && in.parts == nil }

// content gives random access to the input. For a pipe, it copies unread to a temporary file.
func (in *input) content(ctx context.Context, unread io.Reader) (_ *io.SectionReader, err error) {
	if in.file != nil {
		return io.NewSectionReader(in.file, 0, in.size), nil
	}
	if in.spool, err = unnamedFile(); err != nil {
		return nil, err
	}
	size, err := interruptibly(ctx, func() (int64, error) { return io.Copy(in.spool, unread) })
	return io.NewSectionReader(in.spool, 0, size), err
}

// interruptibly returns the result of wait, or returns when ctx ends. Opening or reading a pipe cannot be
// interrupted, so the goroutine then ends with the process.
func interruptibly[T any](ctx context.Context, wait func() (T, error)) (none T, _ error) {
	var result T
	ended := make(chan error, 1)
	go func() {
		var err error
		result, err = wait()
		ended <- err
	}()
	select {
	case err := <-ended:
		return result, err
	case <-ctx.Done():
		return none, context.Cause(ctx)
	}
}

// unnamedFile returns a temporary file that disappears when it is closed, even after a kill.
func unnamedFile() (*os.File, error) {
	file, err := os.CreateTemp("", "edri-import-")
	if err != nil {
		return nil, fmt.Errorf("create a temporary file (TMPDIR says where): %w", err)
	}
	if err := os.Remove(file.Name()); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}

// rewind goes back to the beginning of a file.
func (in *input) rewind() error {
	if in.parts != nil {
		return nil
	}
	if _, err := in.file.Seek(0, io.SeekStart); err != nil {
		return fmt.Errorf("read input: %w", err)
	}
	return nil
}

// largeInput is a file that takes seconds to read.
const largeInput = 1 << 30

// producerName is the name under which the cluster remembers the input.
func (in *input) producerName(ctx context.Context, cfg Config) (string, error) {
	switch {
	case cfg.Producer != "":
		if err := event.CheckName("producer", cfg.Producer); err != nil {
			return "", cli.Usagef("--producer: %w", err)
		}
		return cfg.Producer, nil
	case in.isPipe():
		return "", cli.Usagef("--producer is required if the input is not a regular file: choose a name for this import")
	}
	if in.size >= largeInput && !cfg.Quiet {
		cfg.Note("reading the file to derive the producer name")
	}
	return in.digestName(ctx)
}

// rejectedPath is where the bad lines go, empty for nowhere.
func (in *input) rejectedPath(asked string) string {
	if asked == "" && !in.isPipe() {
		return in.path + ".rejected"
	}
	return asked
}

// digestName reads the file once and returns a producer's name for its content.
func (in *input) digestName(ctx context.Context) (string, error) {
	digest := sha256.New()
	if err := in.copyTo(ctx, digest); err != nil {
		return "", fmt.Errorf("read input: %w", err)
	}
	return "import-sha256-" + hex.EncodeToString(digest.Sum(nil)), in.rewind()
}

func (in *input) copyTo(ctx context.Context, w io.Writer) error {
	if in.file != nil {
		_, err := io.Copy(w, cancelable(ctx, in.file))
		return err
	}
	for _, part := range in.parts {
		file, err := os.Open(part)
		if err != nil {
			return err
		}
		_, err = io.Copy(w, cancelable(ctx, file))
		if err := errors.Join(err, file.Close()); err != nil {
			return err
		}
	}
	return nil
}

func cancelable(ctx context.Context, r io.Reader) io.Reader {
	return readerFunc(func(b []byte) (int, error) {
		if err := ctx.Err(); err != nil {
			return 0, err
		}
		return r.Read(b)
	})
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(b []byte) (int, error) { return f(b) }

var errInputChanged = errors.New("the file was changed during the import, so the saved progress may not match its lines")

// checkUnchanged fails if the file has changed. With mayGrow, it accepts a file that has become longer.
func (in *input) checkUnchanged(mayGrow bool) error {
	if in.file == nil {
		return nil
	}
	after, err := in.file.Stat()
	if err != nil {
		return fmt.Errorf("check input: %w", err)
	}
	if mayGrow && after.Size() > in.size {
		return nil
	}
	if after.Size() != in.before.Size() || !after.ModTime().Equal(in.before.ModTime()) {
		return errInputChanged
	}
	return nil
}
