package api

import (
	"context"
	"math/rand/v2"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

const (
	// maxFileWait is how long a holder waits for a reader, and a reader for a holder. Afterwards both call
	// again, and so find a new leader.
	maxFileWait = 5 * time.Second
	// pieceWait is how long a holder may take to deliver a piece.
	pieceWait = 10 * time.Second

	maxPieceBytes  = 1 << 20
	minFileKey     = 16
	maxFileKey     = 256
	maxDigestBytes = 64
	// maxFileCalls is how many holders may wait at a time, and how many readers. Further calls are overloaded.
	maxFileCalls = 10_000
)

type (
	offeredFrame = wire.Frame[edriv1.OfferFilesResponse]
	pieceFrame   = wire.Frame[edriv1.ReadFileResponse]
)

func addFiles(t *table) {
	unaryAtLeader(t, edriv1connect.FilesOfferProcedure, (*service).offerFiles, on(core.Append, core.Streams, (*edriv1.OfferFilesRequest).GetStream).unaudited(dailyWork))
	unaryAtLeader(t, edriv1connect.FilesReadProcedure, decoded((*service).readFile), on(core.Consume, core.Subscriptions, (*edriv1.ReadFileRequest).GetSubscription).unaudited(onlyReads))
}

func (s *service) offerFiles(ctx context.Context, f *wire.Frame[edriv1.OfferFilesRequest]) (*offeredFrame, error) {
	others, encoded, data, err := wire.CutPiece(f.Bytes)
	if err != nil {
		return nil, invalid(err)
	}
	request, err := (&wire.Frame[edriv1.OfferFilesRequest]{Bytes: others, Err: f.Err}).Message()
	if err != nil {
		return nil, invalid(err)
	}
	s.files.deliver(request.Key, request.Id, filePiece{encoded, len(data)})
	meeting, err := s.meetForFiles(request.Key, fileHolder)
	if err != nil {
		return nil, err
	}
	defer s.files.leave(meeting, fileHolder)
	s.files.offers.record(request.Key)
	ctx, cancel := s.untilStop(ctx)
	defer cancel()
	select {
	case w := <-meeting.wishes:
		encoded, err := proto.Marshal(w)
		return &offeredFrame{Bytes: encoded}, err
	case <-time.After(fileWait(request.Wait)):
		return &offeredFrame{}, nil
	case <-ctx.Done():
		return nil, s.whyEnded(ctx.Err())
	}
}

func (s *service) readFile(ctx context.Context, request *edriv1.ReadFileRequest) (*pieceFrame, error) {
	if request.Offset < 0 || request.Length == 0 || request.Length > maxPieceBytes || len(request.Sha256) > maxDigestBytes {
		return nil, event.Errorf(event.CodeInvalid, "offset must be at least 0, length 1 to %d, and sha256 the digest from the request's data", maxPieceBytes)
	}
	meeting, err := s.meetForFiles(request.Key, fileReader)
	if err != nil {
		return nil, err
	}
	defer s.files.leave(meeting, fileReader)
	ctx, cancel := s.untilStop(ctx)
	defer cancel()
	id, piece := s.files.expect(meeting)
	defer s.files.forget(meeting, id)
	// The holder's next call must fit this node's limit for messages.
	wish := &edriv1.OfferFilesResponse{Id: id, Sha256: request.Sha256, Offset: request.Offset, Length: min(request.Length, uint32(s.maxMessage()/2))}
	wait := fileWait(request.Wait)
	if s.files.offers.isLost(request.Key) {
		wait = min(wait, lostFileWait)
	}
	for wishes, timeout := meeting.wishes, time.After(wait); ; {
		select {
		case wishes <- wish:
			wishes, timeout = nil, time.After(pieceWait)
		case p := <-piece:
			if p.size == 0 || p.size > int(wish.Length) {
				return nil, event.Errorf(event.CodeNotFound, "the holder of the files has no piece at offset %d of %s", request.Offset, request.Sha256)
			}
			return &pieceFrame{Bytes: p.encoded}, nil
		case <-timeout:
			if s.files.offers.isLost(request.Key) {
				return nil, event.Errorf(event.CodeNotFound, "no gateway has offered the file for %v; the client must send it again", lostFileAfter)
			}
			return &pieceFrame{}, nil
		case <-ctx.Done():
			return nil, s.whyEnded(ctx.Err())
		}
	}
}

func fileWait(asked int64) time.Duration {
	if asked <= 0 {
		return maxFileWait
	}
	return min(time.Duration(asked), maxFileWait)
}

// meetForFiles joins the meeting of a key, if this node leads. At any other node the two sides would miss each other.
func (s *service) meetForFiles(key string, as fileSide) (*fileMeeting, error) {
	if len(key) < minFileKey || len(key) > maxFileKey {
		return nil, event.Errorf(event.CodeInvalid, "key has %d bytes: must have %d to %d", len(key), minFileKey, maxFileKey)
	}
	if id, url := s.cfg.Node.Leader(); id != s.cfg.Node.ServerID() {
		err := event.Errorf(event.CodeNotLeader, "only the leader passes files on")
		err.Leader = url
		return nil, err
	}
	return s.files.join(key, as)
}

// fileSide tells the two kinds of calls apart. Each has its own limit, so that neither can lock the other out.
type fileSide int

const (
	fileHolder fileSide = iota
	fileReader
)

// fileRelay brings the holders and the readers of files together. A new leader needs nothing from the old
// leader's relay. The zero value is ready.
type fileRelay struct {
	offers fileOffers

	mu       sync.Mutex
	meetings map[string]*fileMeeting // by key
	calls    [2]int                  // by side
}

// fileMeeting is where the calls for one key wait.
type fileMeeting struct {
	key    string
	wishes chan *edriv1.OfferFilesResponse // from a reader to a holder, without a buffer
	// Under fileRelay.mu:
	calls  int
	pieces map[uint64]chan filePiece // by the id of the wish
}

// filePiece is what a holder has delivered.
type filePiece struct {
	encoded []byte // a ReadFileResponse
	size    int    // of its data
}

func (r *fileRelay) join(key string, as fileSide) (*fileMeeting, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.calls[as] == maxFileCalls {
		return nil, event.Errorf(event.CodeOverloaded, "%d calls wait for files already; try again", maxFileCalls)
	}
	if r.meetings == nil {
		r.meetings = map[string]*fileMeeting{}
	}
	m := r.meetings[key]
	if m == nil {
		m = &fileMeeting{key: key, wishes: make(chan *edriv1.OfferFilesResponse), pieces: map[uint64]chan filePiece{}}
		r.meetings[key] = m
	}
	r.calls[as]++
	m.calls++
	return m, nil
}

func (r *fileRelay) leave(m *fileMeeting, as fileSide) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.calls[as]--
	m.calls--
	if m.calls == 0 {
		delete(r.meetings, m.key)
	}
}

// expect returns the id for a wish, and where its piece will arrive. The id is random, so that a piece for
// an earlier leader fits no wish here.
func (r *fileRelay) expect(m *fileMeeting) (id uint64, piece <-chan filePiece) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for id == 0 || m.pieces[id] != nil {
		id = rand.Uint64()
	}
	m.pieces[id] = make(chan filePiece, 1)
	return id, m.pieces[id]
}

func (r *fileRelay) forget(m *fileMeeting, id uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(m.pieces, id)
}

// deliver gives a piece to its reader, unless the reader has left or has it already.
func (r *fileRelay) deliver(key string, id uint64, piece filePiece) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if m := r.meetings[key]; m != nil && m.pieces[id] != nil {
		m.pieces[id] <- piece
		delete(m.pieces, id)
	}
}
