package archive

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"io"
)

// SumOf returns the Sum for the name of a segment with this content.
func SumOf(content io.Reader) ([16]byte, error) {
	sum := sha256.New()
	_, err := io.Copy(sum, content)
	return [16]byte(sum.Sum(nil)), err
}

// IsTwin reports whether two segments have the same events, so that each can take the other's place.
// A segment keeps its digest when events in it are erased.
func (n Name) IsTwin(other Name) bool {
	return n.Position == other.Position && n.Digest == other.Digest && n.Erased == other.Erased
}

// Checked passes on the content of a segment. It ends with ErrDamaged if the content has another Sum.
func Checked(segment Name, content io.Reader) io.Reader {
	return &checked{name: segment, content: content, sum: sha256.New()}
}

type checked struct {
	name    Name
	content io.Reader
	sum     hash.Hash
}

func (c *checked) Read(p []byte) (int, error) {
	n, err := c.content.Read(p)
	c.sum.Write(p[:n])
	if errors.Is(err, io.EOF) && !bytes.HasPrefix(c.sum.Sum(nil), c.name.Sum[:]) {
		return n, fmt.Errorf("%s is %w: its SHA-256 does not match its name", c.name, ErrDamaged)
	}
	return n, err
}
