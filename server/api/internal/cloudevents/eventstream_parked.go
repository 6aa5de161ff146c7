package cloudevents

import (
	"cmp"
	"context"
	"maps"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/core/wake"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/reading"
)

const (
	// shortWrite bounds a write to a socket that has room for it. Such a write blocks only if the system lacks memory.
	shortWrite = 10 * time.Second
	// endAgain is how often a node that stops looks for streams that have fallen asleep meanwhile.
	endAgain = 10 * time.Millisecond
)

// parkedStream is a stream of server-sent events that has neither a goroutine nor a buffer while it sleeps.
// An event that concerns it starts a goroutine, which writes until the stream sleeps again.
//
// A stream that sleeps belongs to the watcher. Whoever takes it from there owns it: the goroutine of a
// wake-up, or the sweep. Only the owner reads, writes and ends the stream.
type parkedStream struct {
	textRead
	ctx     context.Context // has the caller and its limits, and ends with the node
	answer  ownAnswer
	sleeper wake.Sleeper
	broken  bool         // a write has failed
	wrote   atomic.Int64 // the sweep's number at the last write
}

// parking has the parked streams of a node. One goroutine sweeps while there are any.
type parking struct {
	mu       sync.Mutex
	streams  map[*parkedStream]struct{}
	sweeping bool
	sweeper  sync.WaitGroup
	sweeps   atomic.Int64
}

// park serves a tail as a parked stream, which begins with a greeting. False: the handler must serve it,
// and nothing was written.
func (s *Routes) park(w http.ResponseWriter, r *http.Request, scan *reading.Scan, format textFormat, greeting []byte) bool {
	if s.Config.Lifetime.Done() == nil {
		return false // nothing would end the stream when the server closes
	}
	if auth.HasCertificate(r.TLS) && scan.Reader.Cert == nil {
		return false // the caller is known by a token, so only the server would see that the certificate is revoked
	}
	answer, ok := takeOver(w, r)
	if !ok {
		return false
	}
	flow := auth.FlowOf(r.Context())
	p := &parkedStream{answer: answer}
	p.ctx = auth.WithFlow(auth.WithCaller(s.Config.Lifetime, scan.Reader), flow)
	p.textRead = textRead{routes: s, scan: scan, format: format, stream: answer.conn, write: func(text []byte) error {
		flow.Count(0, len(text))
		p.wrote.Store(s.parking.sweeps.Load())
		err := p.answer.write(text)
		p.broken = err != nil
		return err
	}}
	p.sleeper.Wake = func() { go p.awake() }
	if !s.admitParked(p) {
		answer.close(true)
	} else if err := p.write(greeting); err != nil {
		p.end(err)
	} else {
		p.serve()
	}
	return true
}

// admitParked reports whether the node still runs. Then the sweep lasts until the stream has ended.
func (s *Routes) admitParked(p *parkedStream) bool {
	k := &s.parking
	k.mu.Lock()
	defer k.mu.Unlock()
	if s.Config.Lifetime.Err() != nil {
		return false
	}
	if !k.sweeping {
		k.streams, k.sweeping = map[*parkedStream]struct{}{}, true
		k.sweeper.Go(s.sweep)
	}
	k.streams[p] = struct{}{}
	return true
}

// wait returns when all streams have ended. The node's lifetime must be over.
func (k *parking) wait() {
	k.mu.Lock() // so that no stream is being admitted
	sweeping := k.sweeping
	k.mu.Unlock()
	if sweeping {
		k.sweeper.Wait()
	}
}

// list appends the streams to dst. If there is none, the sweep must end.
func (k *parking) list(dst []*parkedStream) []*parkedStream {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.sweeping = len(k.streams) > 0
	return slices.AppendSeq(dst, maps.Keys(k.streams))
}

// sweep does for sleeping streams what a handler's goroutine does for its own stream.
func (s *Routes) sweep() {
	interval := min(auth.RecheckInterval, s.Progress)
	perBeat := int64(s.Progress / interval)
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	var cutOff backend.CutOff
	var streams []*parkedStream
	for stopping := s.Config.Lifetime.Done(); ; clear(streams) {
		select {
		case <-ticker.C:
		case <-stopping:
			stopping = nil
			ticker.Reset(endAgain)
		}
		if streams = s.parking.list(streams[:0]); len(streams) == 0 {
			return
		}
		sweep, ended := s.parking.sweeps.Add(1), s.Config.Lifetime.Err()
		if ended == nil && sweep%perBeat == 0 {
			ended = cutOff.Check(s.Config.Node.Ready())
		}
		for batch := range slices.Chunk(streams, pollBatch) {
			var descriptors [pollBatch]int32
			for i, p := range batch {
				descriptors[i] = p.answer.descriptor
			}
			stirs := stirring(&descriptors, len(batch))
			for i, p := range batch {
				why, due := cmp.Or(ended, p.scan.Reader.StillNeeds()), sweep-p.wrote.Load() >= perBeat
				if why != nil || due || stirs[i] {
					p.visit(why, due)
				}
			}
		}
	}
}

// visit ends a stream that must not go on, or sends its progress if that is due. It does not block.
func (p *parkedStream) visit(ended error, due bool) {
	gone, room := probe(p.answer.socket)
	switch {
	case ended == nil && !gone && !due:
	case !p.routes.Sleepers.Rouse(&p.sleeper):
		if ended != nil && !room || gone { // its owner may be stuck in a write
			_ = p.answer.conn.SetWriteDeadline(time.Unix(1, 0))
		}
	case ended != nil || gone:
		p.end(ended)
	default:
		p.beat(room)
	}
}

// beat sends the progress of a stream that was roused. Without room, the client has enough to read.
func (p *parkedStream) beat(room bool) {
	err := p.scan.SkipQuiet(&p.sleeper)
	if err == nil && room {
		_ = p.answer.conn.SetWriteDeadline(time.Now().Add(shortWrite)) // if it is closed, the write fails
		p.sent = time.Now()
		err = p.write(p.format.progress(nil))
		_ = p.answer.conn.SetWriteDeadline(time.Time{})
	}
	if err != nil {
		p.end(err)
	} else if !reading.Sleep(p.routes.Service, p.scan, &p.sleeper) {
		go p.serve()
	}
}

func (p *parkedStream) awake() {
	if err := p.scan.SkipQuiet(&p.sleeper); err != nil {
		p.end(err)
		return
	}
	p.serve()
}

// serve writes until the stream sleeps or ends.
func (p *parkedStream) serve() {
	for {
		if err := p.catchUp(p.ctx); err != nil {
			p.end(err)
			return
		}
		if reading.Sleep(p.routes.Service, p.scan, &p.sleeper) {
			return
		}
	}
}

// end closes the connection. The browser reconnects with its last id, and learns then if the error lasts.
func (p *parkedStream) end(err error) {
	if err != nil && !p.broken {
		p.routes.Failures.Public(p.ctx, err) // logged there if it is internal
	}
	p.answer.close(!p.broken)
	k := &p.routes.parking
	k.mu.Lock()
	defer k.mu.Unlock()
	delete(k.streams, p)
}
