package archive

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"io"

	"github.com/klauspost/compress/s2"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/encryption"
	"github.com/edri-io/edri/internal/base/objects"
)

const (
	entriesMagic   = "edrient"
	entriesVersion = 1
	headBytes      = len(entriesMagic) + 1
	tailBytes      = 16 + sha256.Size
	blockBytes     = 128 << 10
	// maxEntriesBytes bounds an object of entries, compressed or not. A leader ends one after 8 MiB.
	maxEntriesBytes = 256 << 20
)

var (
	// ErrDamaged says that an object has other bytes than were written under its name.
	ErrDamaged = errors.New("damaged")
	// ErrVersion says that a later release has written an object.
	ErrVersion = errors.New("of a later release")
)

// The types of entries that change the state. They have Raft's numbers.
const (
	CommandEntry       = 0
	ConfigurationEntry = 5
)

// Entry is a committed Raft entry.
type Entry struct {
	Index, Term uint64
	Type        uint8 // a raft.LogType
	Data        []byte
}

// StateHash is the hash of the state that has applied the entries up to Index. The zero value means none.
type StateHash struct{ Index, Hash uint64 }

// End describes the end of an object of entries.
type End struct {
	Stamp    int64          // of the last command; 0: there is none
	Position event.Position // the journal's last, or an earlier position if that is not known
	State    StateHash      // at one of the entries, best at the last
}

// EntriesWriter encodes objects of entries, one after the other. Call Begin on the zero value.
type EntriesWriter struct {
	Key encryption.KeyID // with which the store will encrypt the objects

	out     summed
	packer  *s2.Writer
	name    Name
	scratch []byte
}

// summed counts and hashes the bytes that it passes on.
type summed struct {
	to   io.Writer
	sum  hash.Hash
	size int64
}

func (s *summed) Write(p []byte) (int, error) {
	s.sum.Write(p)
	s.size += int64(len(p))
	return s.to.Write(p)
}

// Begin begins an object that the leader of a term writes. It drops an unfinished object.
func (w *EntriesWriter) Begin(to io.Writer, epoch event.Epoch, term uint64) error {
	if w.packer == nil {
		w.packer = s2.NewWriter(nil, s2.WriterConcurrency(1), s2.WriterBlockSize(blockBytes))
	}
	w.out = summed{to: to, sum: sha256.New()}
	w.packer.Reset(&w.out)
	w.name = NewName(Entries, epoch, 0, term)
	_, err := w.out.Write(append([]byte(entriesMagic), entriesVersion))
	return err
}

// Add adds the next entry, and does not keep its data.
func (w *EntriesWriter) Add(e Entry) error {
	if w.name.First == 0 {
		w.name.First = e.Index
	} else if e.Index != w.name.Index+1 {
		return fmt.Errorf("entry %d does not follow entry %d", e.Index, w.name.Index)
	}
	w.name.Index = e.Index
	w.scratch = append(w.scratch[:0], e.Type)
	w.scratch = binary.AppendUvarint(w.scratch, e.Term)
	w.scratch = binary.AppendUvarint(w.scratch, uint64(len(e.Data)))
	if _, err := w.packer.Write(w.scratch); err != nil {
		return err
	}
	_, err := w.packer.Write(e.Data)
	return err
}

// Finish ends the object. The caller then puts the written bytes as the file that it returns.
func (w *EntriesWriter) Finish(end End) (File, error) {
	if w.name.First == 0 {
		return File{}, errEmpty
	}
	if err := w.packer.Flush(); err != nil {
		return File{}, err
	}
	w.name.Stamp = end.Stamp
	w.name.Position = end.Position
	state := binary.BigEndian.AppendUint64(nil, end.State.Index)
	if _, err := w.out.Write(binary.BigEndian.AppendUint64(state, end.State.Hash)); err != nil {
		return File{}, err
	}
	if !w.Key.IsZero() {
		w.name.Key = w.Key
		w.name.Bytes = w.out.size + sha256.Size
	}
	w.out.sum.Write([]byte(w.name.String()))
	_, err := w.out.Write(w.out.sum.Sum(nil))
	return File{w.name, w.out.size}, err
}

// ReadEntries fetches an object of entries and checks all of it. The caller owns the entries.
func ReadEntries(ctx context.Context, store objects.Store, f File) ([]Entry, StateHash, error) {
	f, err := f.withContentSize()
	if err != nil {
		return nil, StateHash{}, err
	}
	if f.Size < int64(headBytes+tailBytes) || f.Size > maxEntriesBytes {
		return nil, StateHash{}, fmt.Errorf("%s is %w: it has %d bytes", f, ErrDamaged, f.Size)
	}
	data, err := store.Get(ctx, f.String(), 0, f.Size)
	if err != nil {
		return nil, StateHash{}, err
	}
	if err := checkSum(f, bytes.NewReader(data)); err != nil {
		return nil, StateHash{}, err
	}
	body, tail := data[headBytes:len(data)-tailBytes], data[len(data)-tailBytes:]
	if version := data[headBytes-1]; version != entriesVersion {
		return nil, StateHash{}, fmt.Errorf("%s is %w: it has version %d, and this program knows %d", f, ErrVersion, version, entriesVersion)
	}
	entries, err := decodeEntries(s2.NewReader(bytes.NewReader(body), s2.ReaderAllocBlock(blockBytes)), f.First, f.Index)
	if err != nil {
		return nil, StateHash{}, fmt.Errorf("%s is %w: %w", f, ErrDamaged, err)
	}
	return entries, StateHash{binary.BigEndian.Uint64(tail), binary.BigEndian.Uint64(tail[8:])}, nil
}

// CheckEntries compares an object of entries with its checksum, and needs little memory.
func CheckEntries(ctx context.Context, store objects.Store, f File) error {
	f, err := f.withContentSize()
	if err != nil {
		return err
	}
	return checkSum(f, NewReader(ctx, store, f))
}

func checkSum(f File, content io.Reader) error {
	sum := sha256.New()
	if _, err := io.Copy(sum, io.LimitReader(content, f.Size-sha256.Size)); err != nil {
		return err
	}
	sum.Write([]byte(f.String()))
	want, err := io.ReadAll(content)
	if err == nil && !bytes.Equal(sum.Sum(nil), want) {
		return fmt.Errorf("%s is %w: its SHA-256 does not match its content and name", f, ErrDamaged)
	}
	return err
}

// decodeEntries decodes exactly the entries from first to last.
func decodeEntries(stream io.Reader, first, last uint64) ([]Entry, error) {
	r := bufio.NewReader(io.LimitReader(stream, maxEntriesBytes))
	var entries []Entry
	for index := first; index <= last; index++ {
		kind, kindErr := r.ReadByte()
		term, termErr := binary.ReadUvarint(r)
		size, sizeErr := binary.ReadUvarint(r)
		if errors.Join(kindErr, termErr, sizeErr) != nil || size > maxEntriesBytes {
			return nil, fmt.Errorf("entry %d has no valid header", index)
		}
		data := make([]byte, size)
		if _, err := io.ReadFull(r, data); err != nil {
			return nil, fmt.Errorf("entry %d: %w", index, err)
		}
		entries = append(entries, Entry{Index: index, Term: term, Type: kind, Data: data})
	}
	if _, err := r.ReadByte(); !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("bytes follow entry %d", last)
	}
	return entries, nil
}
