package connector

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/errorwire"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/rpcnames"
)

// world has clusters, and is the transport between them.
type world struct {
	t        *testing.T
	ctx      context.Context
	running  sync.WaitGroup
	ending   sync.Mutex // held to cancel ctx, and to admit a call
	limits   event.Limits
	clusters sync.Map // by name
	cut      atomic.Bool
	epochs   atomic.Int32
	ids      atomic.Int32
	// levelsBehind is how far the feature level in each status is below feature.Floor.
	levelsBehind atomic.Uint32
	// commit executes each commit of a connector by apply, or does something else.
	commit func(apply func() []byte) ([]byte, *event.Error)
}

func inWorld(t *testing.T, test func(t *testing.T, w *world)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		w := &world{t: t, ctx: ctx, limits: event.DefaultLimits()}
		w.commit = func(apply func() []byte) ([]byte, *event.Error) { return apply(), nil }
		defer func() {
			w.ending.Lock()
			cancel()
			w.ending.Unlock()
			w.running.Wait()
		}()
		test(t, w)
	})
}

// admit adds a call to w.running, unless the test has ended. Connect sends each request from a goroutine of its own,
// which can outlive the connector.
func (w *world) admit() bool {
	w.ending.Lock()
	defer w.ending.Unlock()
	if w.ctx.Err() != nil {
		return false
	}
	w.running.Add(1)
	return true
}

func (w *world) cluster(name string) *cluster {
	c, _ := w.clusters.Load(name)
	return c.(*cluster)
}

// cutLines ends the calls to a cluster, and lets no new call through until cut is false again.
func (w *world) cutLines(to *cluster) {
	w.cut.Store(true)
	to.elect().stop()
	synctest.Wait()
}

func (w *world) CloseIdleConnections() {}

// RoundTrip serves a call by the leader of the cluster that the host names.
func (w *world) RoundTrip(r *http.Request) (*http.Response, error) {
	c := w.cluster(strings.TrimSuffix(r.URL.Hostname(), ".invalid"))
	if epoch := r.Header.Get(epochHeader); w.cut.Load() || epoch != "" && epoch != c.Epoch().String() || !w.admit() {
		_ = r.Body.Close()
		return nil, errors.New("connection refused")
	}
	l := c.leads()
	ctx, cancel := context.WithCancel(r.Context())
	body, out := io.Pipe()
	answer := &answer{header: http.Header{}, PipeWriter: out, begun: make(chan *http.Response, 1), body: body}
	served := r.WithContext(ctx)
	served.ProtoMajor = 2
	stop := context.AfterFunc(l.ctx, cancel)
	context.AfterFunc(ctx, func() { _, _ = out.CloseWithError(ctx.Err()), r.Body.Close() })
	go func() {
		defer w.running.Done()
		defer stop()
		defer cancel()
		handlerOf(l.Connector, served.URL.Path).ServeHTTP(answer, served)
		answer.Flush()
		_ = out.Close()
	}()
	return <-answer.begun, nil
}

// answer is the http.ResponseWriter of such a call.
type answer struct {
	*io.PipeWriter
	header http.Header
	body   io.ReadCloser
	once   sync.Once
	begun  chan *http.Response
}

func (a *answer) Header() http.Header { return a.header }
func (a *answer) Flush()              { a.WriteHeader(http.StatusOK) }

func (a *answer) WriteHeader(status int) {
	a.once.Do(func() {
		a.begun <- &http.Response{StatusCode: status, ProtoMajor: 2, Header: a.header.Clone(), Body: a.body, ContentLength: -1}
	})
}

func (a *answer) Write(b []byte) (int, error) {
	if a.Flush(); len(b) == 0 {
		return 0, nil // a pipe would wait for a reader
	}
	return a.PipeWriter.Write(b)
}

// handlerOf stands in for package api.
func handlerOf(c *Connector, procedure string) http.Handler {
	var anyone consensus.Caller
	switch procedure {
	case rpcnames.LinksGreetProcedure:
		return connect.NewUnaryHandlerSimple(procedure, func(ctx context.Context, g *edriv1.LinkGreeting) (*edriv1.LinkWelcome, error) {
			welcome, err := c.Greet(ctx, anyone, g)
			return welcome, callError(err)
		})
	case rpcnames.ClusterStatusProcedure:
		return connect.NewUnaryHandlerSimple(procedure, func(context.Context, *edriv1.StatusRequest) (*edriv1.StatusResponse, error) {
			return &edriv1.StatusResponse{FeatureLevel: feature.Floor - c.cfg.Node.(*cluster).world.levelsBehind.Load()}, nil
		})
	case rpcnames.LinksPullProcedure:
		return connect.NewServerStreamHandlerSimple(procedure, func(ctx context.Context, r *edriv1.LinkPull, s *connect.ServerStream[edriv1.LinkBatch]) error {
			return callError(c.Pull(ctx, anyone, r, s.Send))
		})
	}
	return connect.NewBidiStreamHandler(procedure, func(ctx context.Context, s *connect.BidiStream[edriv1.LinkPush, edriv1.LinkPushed]) error {
		for {
			p, err := s.Receive()
			if err != nil {
				return err
			}
			c.Push(ctx, anyone, p.Name, p.Epoch, p.Batches[0], func(err error) { _ = s.Send(&edriv1.LinkPushed{Error: errorMessage(err)}) })
		}
	})
}

func errorMessage(err error) (m *edriv1.Error) {
	if err != nil {
		m = new(edriv1.Error)
		if err := proto.Unmarshal(errorwire.Append(nil, event.AsError(err)), m); err != nil {
			panic(err)
		}
	}
	return m
}

func callError(err error) error {
	if err == nil {
		return nil
	}
	e := connect.NewError(connect.CodeUnknown, err)
	e.AddDetail(must(connect.NewErrorDetail(errorMessage(err))))
	return e
}
