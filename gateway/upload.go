package gateway

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"io"
	"net/http"
	"os"
	"sync"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway/internal/headers"
	"github.com/edri-io/edri/gateway/internal/limits"
	"github.com/edri-io/edri/gateway/internal/receive"
	"github.com/edri-io/edri/gateway/internal/sitedef"
	"github.com/edri-io/edri/gateway/internal/spool"
	"github.com/edri-io/edri/internal/base/freshpos"
	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/managers"
)

const (
	defaultSpoolBytes = 10 << 30
	// diskTempDir is the default spool, because /tmp is often in memory.
	diskTempDir = "/var/tmp"
)

const (
	// slowestRead is the pace, in bytes a second, at which a handler can read all files before the request expires.
	slowestRead = 64 << 10
	// maxRequestTime is the longest time for which a request with files stays open.
	maxRequestTime = 7 * 24 * time.Hour
)

// newSpool returns the spool that the options describe.
func newSpool(o Options) *spool.Spool {
	dir := o.Spool
	if dir == "" {
		dir = os.TempDir()
		if info, err := os.Stat(diskTempDir); err == nil && info.IsDir() && os.Getenv("TMPDIR") == "" {
			dir = diskTempDir
		}
	}
	return spool.New(dir, cmp.Or(o.SpoolQuota, defaultSpoolBytes), o.SpoolReserve)
}

// beginUpload prepares the request if its route takes files. The client may send for as long as it keeps
// the pace.
func (x *exchange) beginUpload(rt *sitedef.Route) error {
	if rt.MaxBody == 0 {
		return nil
	}
	if x.r.ContentLength > rt.MaxBody {
		return event.TooLarge("body in bytes", x.r.ContentLength, rt.MaxBody)
	}
	x.upload = receive.NewUpload(x.spool, max(x.r.ContentLength, 0))
	if x.r.Body != http.NoBody {
		x.r = x.r.WithContext(x.r.Context()) // a copy: net/http needs its own body
		x.r.Body = &pacedBody{ReadCloser: http.MaxBytesReader(x.w, x.r.Body, rt.MaxBody), control: http.NewResponseController(x.w)}
	}
	return nil
}

// pacedBody moves the connection's deadlines while the body arrives.
type pacedBody struct {
	io.ReadCloser
	control *http.ResponseController
	due     int // bytes that must arrive by the deadline
	ended   bool
}

// Read implements io.Reader.
func (b *pacedBody) Read(p []byte) (int, error) {
	if b.due <= 0 && !b.ended { // after the end, a read deadline would cancel the request
		b.due = limits.PaceBytes
		_ = b.control.SetReadDeadline(time.Now().Add(limits.BodyTime)) // not every writer has deadlines
		_ = b.control.SetWriteDeadline(time.Now().Add(limits.SendTime))
	}
	n, err := b.ReadCloser.Read(p)
	b.due, b.ended = b.due-n, b.ended || err != nil
	return n, err
}

// requestTime returns how long a request stays open: laterTime, and the time to read its files. The
// cluster cannot move a deadline, so the gateway itself gives up if nobody reads. The upload may be nil.
func requestTime(u *receive.Upload) time.Duration {
	if !u.HasFiles() {
		return laterTime
	}
	return min(laterTime+time.Duration(u.Size()/slowestRead)*time.Second, maxRequestTime)
}

// markFiles gives the event the key by which its handler finds the files. A retry with an idempotency
// key gets the same key for its files at every gateway, and so continues the first request.
func (x *exchange) markFiles(stream string, e *event.Event) {
	x.upload.Stream, x.upload.Key = cmp.Or(stream, e.Source), rand.Text()
	if x.once != nil {
		x.upload.Key = hex.EncodeToString(digestOf("files", x.once.Key))
	}
	if e.Extensions == nil {
		e.Extensions = map[string]event.Value{}
	}
	e.Extensions[managers.FilesAttribute] = event.String(x.upload.Key)
}

// fileOffer is the files of a request, while handlers may read them.
type fileOffer struct {
	result  chan error    // gets one value, when the offer has ended and the spool is free
	reading chan struct{} // gets a value whenever a handler reads
	// end withdraws the files, and returns when the spool is free. Call it before the client gets the request's
	// answer, because its next upload may need the space.
	end func()
}

// errOfferEnded is the cause for which an offer's context ends if nobody needs the files any more.
var errOfferEnded = errors.New("the offer has ended")

// offerFiles lets handlers read the files while await runs, and then frees the spool. That may be long
// after the client has left, because the request stays open. The offer's result is that of await.
// The context of await ends if no handler reads for unreadTime. The error is errStopping.
func (x *exchange) offerFiles(await func(context.Context) error) (*fileOffer, error) {
	if err := x.tasks.begin(); err != nil {
		return nil, err
	}
	u, s, id := x.upload, x.servedSite, x.id
	x.upload = nil
	ctx, cancel := context.WithCancelCause(context.WithoutCancel(s.tasks.ctx))
	drop := func() { cancel(nil) }
	o := &fileOffer{result: make(chan error, 1), reading: make(chan struct{}, 1), end: sync.OnceFunc(func() {
		cancel(errOfferEnded)
		u.Close()
	})}
	unread := time.AfterFunc(s.unreadTime, drop)
	files := map[string]io.ReaderAt{}
	for digest, content := range u.Content {
		files[digest] = watchedFile{content, func() {
			unread.Reset(s.unreadTime)
			wakeup.Send(o.reading)
		}}
	}
	var awaiting sync.WaitGroup
	awaiting.Go(func() {
		defer context.AfterFunc(s.tasks.ctx, func() { time.AfterFunc(drainTime, drop) })()
		err := await(ctx)
		if err != nil && errors.Is(context.Cause(ctx), context.Canceled) {
			s.logger.Warn("dropped the files of an unanswered upload: delivery attempts fail until the client resends them with the same idempotency key", "request", id, "stream", u.Stream)
		}
		o.end()
		o.result <- err
	})
	go func() {
		defer s.tasks.done()
		defer awaiting.Wait()
		defer unread.Stop()
		if err := s.client.OfferFiles(ctx, u.Stream, u.Key, files); err != nil {
			s.logger.Error("handlers cannot read the uploaded files", "request", id, "error", err)
			drop()
		}
	}()
	return o, nil
}

// watchedFile reports that it is being read.
type watchedFile struct {
	content io.ReaderAt
	report  func()
}

// ReadAt implements io.ReaderAt.
func (f watchedFile) ReadAt(p []byte, offset int64) (int, error) {
	f.report()
	return f.content.ReadAt(p, offset)
}

// callWithFiles makes a request that has files. The client waits as long as a handler reads, and limits.AnswerTime more.
// A recorded request stays open afterwards, so that the client can send the files to another gateway.
func (x *exchange) callWithFiles(stream string, e event.Event) (client.Outcome, error) {
	var outcome client.Outcome
	c, options := x.client, client.CallOptions{Timeout: requestTime(x.upload), Once: x.once}
	waiting, leave := context.WithCancel(x.r.Context())
	defer leave()
	unrecorded := x.route.Request.IsUnrecorded()
	files, err := x.offerFiles(func(ctx context.Context) (err error) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		if unrecorded { // nobody can continue it
			context.AfterFunc(waiting, cancel)
		}
		outcome, err = c.CallOutcome(ctx, stream, e, options)
		return err
	})
	if err != nil {
		return client.Outcome{}, err
	}
	control := http.NewResponseController(x.w)
	_ = control.SetWriteDeadline(time.Time{}) // not every writer has deadlines
	defer func() { _ = control.SetWriteDeadline(time.Now().Add(limits.SendTime)) }()
	x.restartTimer()
	for idle := time.NewTimer(limits.AnswerTime); ; idle.Reset(limits.AnswerTime) {
		select {
		case err := <-files.result:
			return outcome, err
		case <-files.reading:
		case <-idle.C:
			return client.Outcome{}, context.DeadlineExceeded
		case <-x.r.Context().Done():
			return client.Outcome{}, context.DeadlineExceeded
		}
	}
}

// offerUntilAnswered offers the files, if any, of a request whose client may not wait.
func (x *exchange) offerUntilAnswered(request event.Position) error {
	if !x.upload.HasFiles() {
		return nil
	}
	h := x.Handler
	files, err := x.offerFiles(func(ctx context.Context) error {
		_, err := h.client.Attach(freshpos.With(ctx), request)
		return err
	})
	if err != nil {
		return event.Errorf(event.CodeOutcomeUnknown, "request %d is stored, but its files are dropped until the client resends them with the same idempotency key: %v", request, err)
	}
	h.lateOffers.Store(request, files)
	go func() {
		<-files.result
		h.lateOffers.CompareAndDelete(request, files) // a retry may have taken its place
	}()
	return nil
}

// endLateOffer frees the spool of an answered request, if this gateway still holds its files.
func (h *Handler) endLateOffer(request event.Position) {
	if files, held := h.lateOffers.Load(request); held {
		files.(*fileOffer).end()
	}
}

// bodyLimit returns the largest body that a request may have. A form may turn its POST into another method.
func (s *servedSite) bodyLimit(r *http.Request) int64 {
	limit := int64(limits.MaxBody)
	if !s.site.TakesFiles || r.Body == http.NoBody {
		return limit
	}
	other := *r
	for _, other.Method = range sitedef.Methods {
		if other.Method != r.Method && (r.Method != http.MethodPost || !headers.IsForm(r)) {
			continue
		}
		if rt := s.routeOf(&other); rt != nil {
			limit = max(limit, rt.MaxBody)
		}
	}
	return limit
}
