package importer

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"math"

	"github.com/klauspost/compress/zstd"
)

// The first bytes of files, by their format.
const (
	magicGzip = "\x1f\x8b"
	magicZstd = "\x28\xb5\x2f\xfd"
	// magicSkippable follows a byte from 0x50 to 0x5f in a frame that zstd skips. pzstd begins with one.
	magicSkippable = "\x2a\x4d\x18"
)

// maxZstdWindow is that of zstd --long=31, the largest that zstd writes.
const maxZstdWindow = min(1<<31, math.MaxInt/2)

// packed are the formats that are not unpacked here.
var packed = map[string]string{
	"PK\x03\x04": "a zip archive or a spreadsheet", "7z\xbc\xaf": "a 7-Zip archive", "BZh": "packed with bzip2",
	"\xfd7zXZ": "packed with xz", "\x04\x22\x4d\x18": "packed with lz4", "\x1f\x9d": "packed with compress",
}

// errUnpack ends an input that is packed wrongly. Another run would end at the same place.
var errUnpack = errors.New("unpack input")

// unpack returns the content of raw if that is packed with gzip or zstd, else raw itself.
func unpack(raw *bufio.Reader) (*bufio.Reader, error) {
	begin := beginning(raw, 6)
	for magic, what := range packed {
		if bytes.HasPrefix(begin, []byte(magic)) {
			return nil, fmt.Errorf("the input is %s: unpack it first, or pack it with gzip or zstd", what)
		}
	}
	var content unpacked
	switch {
	case bytes.HasPrefix(begin, []byte(magicGzip)):
		members, err := gzip.NewReader(raw)
		content = unpacked{format: "gzip", in: members, err: explain("gzip", err)}
	case bytes.HasPrefix(begin, []byte(magicZstd)),
		len(begin) > 0 && begin[0]&0xf0 == 0x50 && bytes.HasPrefix(begin[1:], []byte(magicSkippable)):
		// One block at a time needs no goroutine that somebody has to end.
		frames, err := zstd.NewReader(raw, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxZstdWindow))
		if err != nil {
			return nil, fmt.Errorf("%w: %w", errUnpack, err)
		}
		content = unpacked{format: "zstd", in: frames}
	default:
		return raw, nil
	}
	return bufio.NewReaderSize(&content, inputBuffer), nil
}

var errTar = errors.New("the input is a tar archive: import its files, for example with: tar -xOf FILE | edri events import - --producer NAME")

// isTar reports whether b begins with the header of a tar archive, as POSIX or GNU write it.
func isTar(b []byte) bool {
	const magicAt = 257
	magic := b[min(magicAt, len(b)):]
	return bytes.HasPrefix(magic, []byte("ustar\x00")) || bytes.HasPrefix(magic, []byte("ustar  \x00"))
}

// unpacked explains the error of a decompressor, and repeats it at every later read.
type unpacked struct {
	format string
	in     io.Reader
	err    error
}

func (u *unpacked) Read(b []byte) (n int, err error) {
	if u.err != nil {
		return 0, u.err
	}
	n, err = u.in.Read(b)
	u.err = explain(u.format, err)
	return n, u.err
}

func explain(format string, err error) error {
	switch {
	case err == nil, errors.Is(err, io.EOF):
		return err
	case errors.Is(err, io.ErrUnexpectedEOF):
		return fmt.Errorf("%w: the %s data is cut off (%v)", errUnpack, format, err)
	}
	return fmt.Errorf("%w: the %s data cannot be read: %w", errUnpack, format, err)
}
