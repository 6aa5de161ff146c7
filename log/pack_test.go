package log

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/store"
)

// packAll packs all segments that may be packed, and returns how many that were.
func packAll(t testing.TB, j *Journal, durable Mark) (packed int) {
	t.Helper()
	for {
		more, err := j.Pack(context.Background(), durable, nil)
		if err != nil {
			t.Fatal(err)
		}
		if !more {
			return packed
		}
		packed++
	}
}

// packedOf counts the sealed segments and those of them that are packed.
func packedOf(j *Journal) (packed, sealed int) {
	for _, s := range j.current.Load().segments {
		if s.header.sealed {
			sealed++
		}
		if s.header.packed {
			packed++
		}
	}
	return packed, sealed
}

func TestAPackedSegmentIsReadLikeAPlainOne(t *testing.T) {
	t.Parallel()
	p := newPlay(t)
	if err := p.live(nil, 20, 50, 90); err != nil {
		t.Fatal(err)
	}
	j := mustOpen(t, p.dir, p.mark(90), p.cfg)
	plain := j.Segments()
	packAll(t, j, p.mark(90))
	if packed, sealed := packedOf(j); packed != sealed || sealed < 3 {
		t.Fatalf("%d of %d sealed segments are packed", packed, sealed)
	}
	p.requireReads(t, j, 90)
	if found := scrubAll(t, j, nil); found != nil {
		t.Errorf("scrub: %v", found)
	}
	for i, s := range j.Segments() {
		if s != plain[i] {
			t.Errorf("a packed segment is %+v, was %+v", s, plain[i])
		}
		if !s.Sealed {
			continue
		}
		if got, err := CheckSealed(t.Context(), writeCopy(t, copySealed(t, j, s)), s.First, s.Digest); err != nil || got != s {
			t.Errorf("copy: got %+v, %v, want %+v", got, err, s)
		}
	}
	p.state = 90
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}
	p.requireConsistent(t)
}

// A backup may hold the packed copy of a segment that its state does not know the end of.
func TestAPackedSegmentThatTheStateEndsInIsWrittenTo(t *testing.T) {
	t.Parallel()
	p := newPlay(t)
	p.packs = true
	if err := p.live(nil, 20, 50, 90); err != nil {
		t.Fatal(err)
	}
	p.state = 15
	p.requireConsistent(t)
}

func TestOnlySegmentsBeforeThatOfTheStateArePacked(t *testing.T) {
	t.Parallel()
	p := newPlay(t)
	if err := p.live(nil, 20, 50, 90); err != nil {
		t.Fatal(err)
	}
	j := mustOpen(t, p.dir, p.mark(90), p.cfg)
	second := j.Segments()[1].First
	packAll(t, j, p.mark(int(second)))
	if packed, _ := packedOf(j); packed != 1 {
		t.Errorf("%d segments are packed, want the first", packed)
	}
}

// Whoever reads a file when its packed copy takes its place finishes in it.
func TestReadersGoOnWhileTheirSegmentIsPacked(t *testing.T) {
	t.Parallel()
	p := newPlay(t)
	if err := p.live(nil, 20, 50, 90); err != nil {
		t.Fatal(err)
	}
	j := mustOpen(t, p.dir, p.mark(90), p.cfg)
	v := j.View()
	defer v.Close()
	open := v.Read(Query{})
	open.Next()
	var readers sync.WaitGroup
	for range 4 {
		readers.Go(func() {
			for packed := 0; packed < 2; { // once more after the last was packed
				if got, err := collectAll(j, Query{Reverse: true}); err != nil || len(got) != 90 {
					t.Errorf("read %d records, %v", len(got), err)
					return
				}
				if n, sealed := packedOf(j); n == sealed {
					packed++
				}
			}
		})
	}
	packAll(t, j, p.mark(90))
	readers.Wait()
	read := 1
	for open.Next() {
		read++
	}
	if open.Err() != nil || read != 90 {
		t.Errorf("read %d records, %v", read, open.Err())
	}
	for _, s := range j.current.Load().segments {
		if s.replaced {
			t.Errorf("the plain file of segment %d stays open", s.first)
		}
	}
}

// Retention takes the segment, the journal is closed, or the caller ends the work: nothing of
// the copy is left.
func TestPackingThatIsInterruptedLeavesNothing(t *testing.T) {
	t.Parallel()
	enough := errors.New("enough")
	for name, interrupt := range map[string]func(*Journal, Mark) error{
		"pace": func(*Journal, Mark) error { return enough },
		"retention": func(j *Journal, mark Mark) error {
			mark.First = mark.Segment
			j.Retain(mark.First, nil)
			for len(j.Segments()) > 1 {
				if err := j.Remove(mark); err != nil {
					return err
				}
			}
			return nil
		},
		"close": func(j *Journal, _ Mark) error {
			j.ending.Store(true) // as Close does before it waits
			return nil
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newPlay(t)
			if err := p.live(nil, 20, 50, 90); err != nil {
				t.Fatal(err)
			}
			j := mustOpen(t, p.dir, p.mark(90), p.cfg)
			packed, err := j.Pack(t.Context(), p.mark(90), func(context.Context, int) error { return interrupt(j, p.mark(90)) })
			if want := map[string]error{"pace": enough, "close": store.ErrClosed}[name]; !errors.Is(err, want) || packed && err != nil {
				t.Errorf("got %t, %v; want %v", packed, err, want)
			}
			for _, file := range segmentFiles(t, p.dir) {
				if _, ok := parseSegmentName(file); !ok {
					t.Errorf("%s is left", file)
				}
			}
			if name != "retention" {
				p.requireReads(t, j, 90)
			} else if got := segmentFiles(t, p.dir); len(got) != 1 {
				t.Errorf("files %q are there, want one", got)
			}
		})
	}
}

func TestADamagedSegmentIsNotPacked(t *testing.T) {
	t.Parallel()
	p := newPlay(t)
	if err := p.live(nil, 20, 50, 90); err != nil {
		t.Fatal(err)
	}
	j := mustOpen(t, p.dir, p.mark(90), p.cfg)
	s := j.current.Load().packable(p.mark(90), 90)
	path := filepath.Join(p.dir, segmentName(s.first))
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	at := bytes.LastIndex(content, p.records[s.first].Event)
	content[at] ^= 1
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := j.Pack(t.Context(), p.mark(90), nil); !errors.Is(err, store.ErrCorrupt) {
		t.Errorf("got %v, want ErrCorrupt", err)
	}
	if now, err := os.ReadFile(path); err != nil || !bytes.Equal(now, content) {
		t.Errorf("the damaged file is not as it was: %v", err)
	}
}

func FuzzUnpackRow(f *testing.F) {
	row := plainRow(f, newNode(0).records(5, spec{data: 100}))
	packed := packRow(nil, &row, false)
	f.Add(packed)
	f.Add(packed[:len(packed)-3])
	f.Add(append(bytes.Repeat([]byte{0xff}, hashBytes+4), packed...))
	f.Fuzz(func(t *testing.T, value []byte) {
		plain, err := unpackRow(nil, value)
		if cap(plain) > hashBytes+maxRowBytes {
			t.Fatalf("%d bytes are taken for a row of %d", cap(plain), len(value))
		}
		if err != nil {
			return
		}
		c := chunk{first: 1, body: plain[hashBytes:]}
		c.hash = chunkHash(1, c.body)
		again, err := unpackRow(plain, packRow(nil, &c, false))
		if err != nil || !bytes.Equal(again[hashBytes:], c.body) {
			t.Fatalf("packed again it is %x, %v; want %x", again, err, c.body)
		}
	})
}

// plainRow returns records as one row.
func plainRow(t testing.TB, records []Record) (c chunk) {
	t.Helper()
	w := chunkWriter{put: func(key, value []byte) error { return decodeChunk(&c, key, value) }}
	for i := range records {
		if err := w.add(&records[i]); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.flush(); err != nil {
		t.Fatal(err)
	}
	return c
}

// Simulated time goes on only if Close waits in a way that synctest knows of. Otherwise this hangs.
func TestCloseEndsAPackThatSleepsOnSimulatedTime(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := newPlay(t)
		if err := p.live(nil, 20, 50, 90); err != nil {
			t.Fatal(err)
		}
		j := mustOpen(t, p.dir, p.mark(90), p.cfg)
		ended := make(chan error, 1)
		go func() {
			_, err := j.Pack(t.Context(), p.mark(90), func(context.Context, int) error {
				time.Sleep(time.Second)
				return nil
			})
			ended <- err
		}()
		synctest.Wait()
		if err := j.Close(); err != nil {
			t.Fatal(err)
		}
		if err := <-ended; !errors.Is(err, store.ErrClosed) {
			t.Errorf("Pack: got %v, want %v", err, store.ErrClosed)
		}
	})
}
