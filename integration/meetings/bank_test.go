package meetings

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"testing"
)

// errNoAnswer says that the bank has booked a piece, but that its caller cannot know that.
var errNoAnswer = errors.New("the bank's answer was lost")

// bank books pieces of work, and drops each call whose key it knows. A call has the form of a push in
// binary mode: the key in the header webhook-id, and the piece as JSON.
type bank struct {
	*httptest.Server

	mu       sync.Mutex
	keys     map[string]string   // the piece that was booked under each key
	bookings map[string][]string // the keys of each piece
	dropped  []string            // calls that came with the key of another piece
	slow     map[string]chan struct{}
	failing  map[string]bool
}

func newBank(t *testing.T) *bank {
	b := &bank{keys: map[string]string{}, bookings: map[string][]string{}, slow: map[string]chan struct{}{}, failing: map[string]bool{}}
	b.Server = httptest.NewServer(b)
	t.Cleanup(func() {
		b.answerAll()
		b.Close()
	})
	return b
}

func (b *bank) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return
	}
	slow, failing := b.enter(r.Header.Get("webhook-id"), strings.Trim(string(body), `"`))
	if slow != nil {
		select {
		case <-slow:
		case <-r.Context().Done():
		}
	}
	if failing {
		w.WriteHeader(http.StatusInternalServerError)
		return
	}
	// For a push, this answer is the receipt.
	w.Header().Set("Content-Type", "application/cloudevents+json")
	fmt.Fprintf(w, `{"specversion":"1.0","id":%q,"source":"/bank","type":%q,"data":%s}`, r.Header.Get("webhook-id"), booked, body)
}

func (b *bank) enter(key, piece string) (slow chan struct{}, failing bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if first, known := b.keys[key]; !known {
		b.keys[key] = piece
		b.bookings[piece] = append(b.bookings[piece], key)
	} else if first != piece {
		b.dropped = append(b.dropped, fmt.Sprintf("%s came with the key %q of %s", piece, key, first))
	}
	return b.slow[piece], b.failing[piece]
}

// book is the call of a program in Go.
func (b *bank) book(ctx context.Context, key, piece string) error {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, b.URL, strings.NewReader(strconv.Quote(piece)))
	if err != nil {
		return err
	}
	r.Header.Set("webhook-id", key)
	answer, err := b.Client().Do(r)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		return errNoAnswer
	}
	return nil
}

// delay makes the callers of a piece wait until answerAll.
func (b *bank) delay(piece string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.slow[piece] = make(chan struct{})
}

// fail gives the callers of a piece an error until answerAll.
func (b *bank) fail(piece string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.failing[piece] = true
}

func (b *bank) answerAll() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, slow := range b.slow {
		close(slow)
	}
	clear(b.slow)
	clear(b.failing)
}

func (b *bank) count(piece string) int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.bookings[piece])
}

// judge compares the books with the pieces that were ordered.
func (b *bank) judge(t *testing.T, pieces []*piece) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, call := range b.dropped {
		t.Error("the bank dropped other work:", call)
	}
	for _, p := range pieces {
		if keys := b.bookings[p.name]; len(keys) != p.want && (len(keys) > 0 || p.told == "") {
			t.Errorf("%s is booked %d times, want %d; its keys: %q", p.name, len(keys), p.want, keys)
		}
	}
}
