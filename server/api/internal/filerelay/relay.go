package filerelay

import (
	"math/rand/v2"
	"sync"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
)

// maxFileCalls is how many holders may wait at a time, and how many readers. Further calls are overloaded.
const maxFileCalls = 10_000

// Side tells the two kinds of calls apart. Each has its own limit, so that neither can lock the other out.
type Side int

const (
	Holder Side = iota
	Reader
)

// Relay brings the holders and the readers of files together. A new leader needs nothing from the old
// leader's relay. The zero value is ready.
type Relay struct {
	Offers Offers

	mu       sync.Mutex
	meetings map[string]*Meeting // by key
	calls    [2]int              // by side
}

// Join adds a call to the meeting for a key. The caller must call Leave.
func (r *Relay) Join(key string, as Side) (*Meeting, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.calls[as] == maxFileCalls {
		return nil, event.Errorf(event.CodeOverloaded, "%d calls wait for files already; try again", maxFileCalls)
	}
	if r.meetings == nil {
		r.meetings = map[string]*Meeting{}
	}
	m := r.meetings[key]
	if m == nil {
		m = &Meeting{key: key, Wishes: make(chan *edriv1.OfferFilesResponse), pieces: map[uint64]chan Piece{}}
		r.meetings[key] = m
	}
	r.calls[as]++
	m.calls++
	return m, nil
}

// Leave removes a call from a meeting. The last call removes the meeting.
func (r *Relay) Leave(m *Meeting, as Side) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.calls[as]--
	m.calls--
	if m.calls == 0 {
		delete(r.meetings, m.key)
	}
}

// Expect returns the id for a wish, and where its piece will arrive. The id is random, so that a piece for
// an earlier leader fits no wish here.
func (r *Relay) Expect(m *Meeting) (id uint64, piece <-chan Piece) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for id == 0 || m.pieces[id] != nil {
		id = rand.Uint64()
	}
	m.pieces[id] = make(chan Piece, 1)
	return id, m.pieces[id]
}

// Forget stops waiting for the piece that Expect has announced.
func (r *Relay) Forget(m *Meeting, id uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(m.pieces, id)
}

// Deliver gives a piece to its reader, unless the reader has left or has it already.
func (r *Relay) Deliver(key string, id uint64, piece Piece) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if m := r.meetings[key]; m != nil && m.pieces[id] != nil {
		m.pieces[id] <- piece
		delete(m.pieces, id)
	}
}

// Meeting is where the calls for one key wait.
type Meeting struct {
	key    string
	Wishes chan *edriv1.OfferFilesResponse // from a reader to a holder, without a buffer
	// Under Relay.mu:
	calls  int
	pieces map[uint64]chan Piece // by the id of the wish
}

// Piece is what a holder has delivered.
type Piece struct {
	Encoded []byte // a ReadFileResponse
	Size    int    // of its data
}
