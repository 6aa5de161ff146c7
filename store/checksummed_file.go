package store

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"unicode/utf8"

	"github.com/edri-io/edri/internal/fault"
)

// A small file of one line carries the CRC-32C of its text as a second line of white space,
// which readers of JSON pass over, those of earlier versions too:
//
//	{"name":"n1","random":"66b825107d650c81"}⏎
//	32 characters, a space for each 0 and a tab for each 1, the highest bit first⏎
//
// Versions that knew no checksum ended such a file behind the first line.
//
// Those versions must still read the files after a rollback. A JSON field would not fit a file that is a list or a map.
// A separate file of checksums would be out of date as soon as an older binary writes one of the files. A file without
// the second line still opens, and the node compares its content with the state. CURRENT has no checksum, because older
// binaries accept no extra bytes there. The node compares it with the existing generations.
const whiteSpace = " \t\r\n"

// WriteChecked replaces the small file at path with a line of text and its checksum, as
// WriteFileAtomic does. White space at the text's end is not kept.
func WriteChecked(seam fault.Seam, path string, text []byte) error {
	text = bytes.TrimRight(text, whiteSpace)
	return WriteFileAtomic(seam, path, append(bytes.Clone(text), checkLine(text)...))
}

// ReadChecked returns the text of a small file, and whether a checksum vouches for it: a
// file of an earlier version, or of a person, has none. Damage is ErrCorrupt, a missing
// file fs.ErrNotExist.
func ReadChecked(path string) (text []byte, checked bool, err error) {
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, false, err
	}
	if err != nil {
		return nil, false, ioError("read", path, err)
	}
	text = bytes.TrimRight(data, whiteSpace)
	switch end := string(data[len(text):]); {
	case end == checkLine(text):
		return text, true, nil
	case len(end) <= len("\n") && !bytes.Contains(text, []byte("\n")) && utf8.Valid(text): // no damaged checksum
		return text, false, nil
	}
	return nil, false, &CorruptError{Path: path, Detail: "the text is not that of its checksum, the white space at its end"}
}

func checkLine(text []byte) string {
	bits := []byte(fmt.Sprintf("%032b", crc32.Checksum(text, castagnoli)))
	for i, bit := range bits {
		bits[i] = whiteSpace[bit-'0']
	}
	return "\n" + string(bits) + "\n"
}
