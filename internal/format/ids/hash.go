package ids

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"

	"github.com/edri-io/edri/event"
)

// Hash is the first 128 bits of a SHA-256. The zero Hash stands for no hash.
type Hash [16]byte

// Sum hashes a recipe's tag, a cluster's id and the recipe's parts:
//
//	uvarint length | tag | 16 bytes of cluster | for each part: uvarint length | part
func Sum(tag string, cluster event.Epoch, parts ...[]byte) Hash {
	b := binary.AppendUvarint(make([]byte, 0, 256), uint64(len(tag)))
	b = append(append(b, tag...), cluster[:]...)
	for _, part := range parts {
		b = append(binary.AppendUvarint(b, uint64(len(part))), part...)
	}
	sum := sha256.Sum256(b)
	return Hash(sum[:len(Hash{})])
}

// Number returns a number as a part for Sum.
func Number(n uint64) []byte { return binary.BigEndian.AppendUint64(make([]byte, 0, 8), n) }

// Fresh returns a key for work that nothing else repeats. The incarnation must be new in the epoch.
func Fresh(cluster, epoch event.Epoch, incarnation uint64) Hash {
	return Sum("fresh", cluster, epoch[:], Number(incarnation))
}

// Parse is the inverse of Hash.String.
func Parse(text string) (h Hash, ok bool) {
	if len(text) != hex.EncodedLen(len(h)) {
		return Hash{}, false
	}
	if _, err := hex.Decode(h[:], []byte(text)); err != nil {
		return Hash{}, false
	}
	return h, true
}

// String returns 32 hexadecimal digits.
func (h Hash) String() string { return hex.EncodeToString(h[:]) }

// IsZero reports whether h stands for no hash.
func (h Hash) IsZero() bool { return h == Hash{} }
