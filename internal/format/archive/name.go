package archive

import (
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/encryption"
)

// Kind is the kind of a file, and the name of its folder.
type Kind string

// The kinds of files.
const (
	Entries Kind = "entries"
	Segment Kind = "segments"
	Base    Kind = "bases"
	Mark    Kind = "marks"
)

// KeepFolder holds an epoch's records of the time to keep. They have no Name, and are not encrypted.
const KeepFolder = "keep"

func (k Kind) hasPieces() bool { return k == Segment || k == Base }

// ID is the random part of a name.
type ID [16]byte

// String returns 32 hexadecimal digits, the form of a backup's id.
func (id ID) String() string { return hex.EncodeToString(id[:]) }

// Name identifies a file and describes it. The fields of other kinds are zero.
type Name struct {
	Kind  Kind
	Epoch event.Epoch
	// Index is the Raft index of the last entry, or of a base's state. For a segment or a mark, it is
	// the writer's applied index.
	Index uint64
	Term  uint64 // of the leader that wrote the file
	ID    ID

	First uint64 // entries: the index of the first entry
	// Position is a segment's first position, or a base's last. Entries reach at least this position.
	Position event.Position
	// Stamp is the cluster's time at Index in nanoseconds since 1970, for a base and for entries.
	// Entries without a command may have 0.
	Stamp   int64
	Erasure event.Position // base: the position of the last erasure; 0: none
	Digest  [32]byte       // segment: of its records
	Erased  int64          // segment: how many bytes of records were erased
	Sum     [16]byte       // segment: see SumOf
	Next    event.Epoch    // mark: the epoch that has taken over

	Key   encryption.KeyID // zero: the file is not encrypted
	Bytes int64            // encrypted entries: the size before encryption
}

// NewName returns a name with a new ID. The caller adds the fields of the kind.
func NewName(kind Kind, epoch event.Epoch, index, term uint64) Name {
	n := Name{Kind: kind, Epoch: epoch, Index: index, Term: term}
	_, _ = rand.Read(n.ID[:]) // never fails
	return n
}

// barrierIndex is an index that no cluster reaches. Releases up to 0.7.0 stored an empty object with this index in an
// encrypted archive, to stop restores by still older releases. ParseName does not accept its name.
const barrierIndex = 1 << 62

// fields returns pointers to the fields that follow the index in the name's text.
func (n *Name) fields() []any {
	position := (*uint64)(&n.Position)
	switch n.Kind {
	case Entries:
		return []any{&n.Term, n.ID[:], &n.First, position, &n.Stamp}
	case Segment:
		return []any{&n.Term, n.ID[:], position, n.Digest[:], &n.Erased, n.Sum[:]}
	case Base:
		return []any{&n.Term, n.ID[:], position, &n.Stamp, (*uint64)(&n.Erasure)}
	case Mark:
		return []any{&n.Term, n.ID[:], n.Next[:]}
	}
	return nil
}

// keyFields returns pointers to the fields that the name of an encrypted file adds.
func (n *Name) keyFields() []any {
	if n.Kind == Entries {
		return []any{n.Key[:], &n.Bytes}
	}
	return []any{n.Key[:]}
}

// String returns the file's path in the archive, without the ending of a piece.
func (n Name) String() string {
	text := fmt.Appendf(nil, "%s/%s/%020d", n.Epoch, n.Kind, n.Index)
	fields := n.fields()
	if !n.Key.IsZero() {
		fields = append(fields, n.keyFields()...)
	}
	for _, field := range fields {
		text = append(text, '-')
		switch field := field.(type) {
		case *uint64:
			text = strconv.AppendUint(text, *field, 10)
		case *int64:
			text = strconv.AppendInt(text, *field, 10)
		case []byte:
			text = hex.AppendEncode(text, field)
		}
	}
	return string(text)
}

// ParseName reads the result of Name.String, and reports whether the text is one.
func ParseName(text string) (Name, bool) {
	epoch, rest, _ := strings.Cut(text, "/")
	kind, rest, _ := strings.Cut(rest, "/")
	n := Name{Kind: Kind(kind)}
	parts := append([]string{epoch}, strings.Split(rest, "-")...)
	fields := append([]any{n.Epoch[:], &n.Index}, n.fields()...)
	if len(parts) > len(fields) {
		fields = append(fields, n.keyFields()...)
	}
	if n.fields() == nil || len(parts) != len(fields) {
		return Name{}, false
	}
	// A part that does not parse fails the comparison below.
	for i, field := range fields {
		switch field := field.(type) {
		case *uint64:
			*field, _ = strconv.ParseUint(parts[i], 10, 63)
		case *int64:
			*field, _ = strconv.ParseInt(parts[i], 10, 64)
		case []byte:
			decoded, _ := hex.DecodeString(parts[i])
			copy(field, decoded)
		}
	}
	if n.String() != text || n.First > n.Index || n.First == barrierIndex {
		return Name{}, false
	}
	return n, true
}

// File is a file of the archive: one object, or the pieces of a segment or a base.
type File struct {
	Name
	Size int64 // bytes
}

// Objects returns the names of the file's objects, in order.
func (f File) Objects() []string {
	if !f.Kind.hasPieces() {
		return []string{f.String()}
	}
	names := make([]string, f.pieces())
	for i := range names {
		names[i] = f.piece(int64(i))
	}
	return names
}

func (f File) pieces() int64 { return (f.Size-1)/PieceBytes + 1 }

func (f File) pieceSize(number int64) int64 { return min(PieceBytes, f.Size-number*PieceBytes) }

// piece returns the name of a piece's object.
func (f File) piece(number int64) string {
	if number == f.pieces()-1 {
		return fmt.Sprintf("%s-%d", f.innerPiece(number), f.Size)
	}
	return f.innerPiece(number)
}

// innerPiece returns the name of a piece that is not the last.
func (n Name) innerPiece(number int64) string { return fmt.Sprintf("%s.%06d", n, number) }

// ParseObject returns the name of the file that an object belongs to. It reports false for somebody
// else's object.
func ParseObject(object string) (Name, bool) {
	f, ok := parseObject(object)
	return f.Name, ok
}

// parseObject also returns the file's size, if the object is a last piece.
func parseObject(object string) (File, bool) {
	text, ending, isPiece := strings.Cut(object, ".")
	name, ok := ParseName(text)
	if !ok || isPiece != name.Kind.hasPieces() {
		return File{}, false
	}
	f := File{Name: name}
	if !isPiece {
		return f, true
	}
	digits, size, isLast := strings.Cut(ending, "-")
	number, _ := strconv.ParseInt(digits, 10, 64)
	if !isLast {
		return f, object == f.innerPiece(number)
	}
	f.Size, _ = strconv.ParseInt(size, 10, 64)
	return f, f.Size > 0 && object == f.piece(number)
}
