package gateway

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"io"
	"net/http"
	"slices"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/managers"
)

const (
	// slowestRead is the pace, in bytes a second, at which a handler can read all files before the request expires.
	slowestRead = 64 << 10
	// maxRequestTime is the longest time for which a request with files stays open.
	maxRequestTime = 7 * 24 * time.Hour
)

// requestTime returns how long a request stays open: laterTime, and the time to read its files. The
// cluster cannot move a deadline, so the gateway itself gives up if nobody reads. The upload may be nil.
func (u *upload) requestTime() time.Duration {
	if !u.hasFiles() {
		return laterTime
	}
	return min(laterTime+time.Duration(u.size()/slowestRead)*time.Second, maxRequestTime)
}

// hasFiles reports whether any file has come. The upload may be nil.
func (u *upload) hasFiles() bool { return u != nil && len(u.content) > 0 }

// markFiles gives the event the key by which its handler finds the files. A retry with an idempotency
// key gets the same key for its files at every gateway, and so continues the first request.
func (x *exchange) markFiles(stream string, e *event.Event) {
	x.upload.stream, x.upload.key = cmp.Or(stream, e.Source), rand.Text()
	if x.once != nil {
		x.upload.key = hex.EncodeToString(digestOf("files", x.once.Key))
	}
	if e.Extensions == nil {
		e.Extensions = map[string]event.Value{}
	}
	e.Extensions[managers.FilesAttribute] = event.String(x.upload.key)
}

// offerFiles lets handlers read the files while await runs, and then frees the spool. That may be long
// after the client has left, because the request stays open. The result of await goes to the channel.
// The context of await ends if no handler reads for unreadTime.
//
// The channel reading gets a value whenever a handler reads.
func (x *exchange) offerFiles(await func(context.Context) error) (result <-chan error, reading <-chan struct{}) {
	ended, read := make(chan error, 1), make(chan struct{}, 1)
	if err := x.tasks.begin(); err != nil {
		ended <- err
		return ended, read
	}
	u, s, id := x.upload, x.served, x.id
	x.upload = nil
	ctx, cancel := context.WithCancel(context.WithoutCancel(s.tasks.ctx))
	unread := time.AfterFunc(s.unreadTime, cancel)
	files := map[string]io.ReaderAt{}
	for digest, content := range u.content {
		files[digest] = watchedFile{content, func() {
			unread.Reset(s.unreadTime)
			wakeup.Send(read)
		}}
	}
	go func() {
		defer cancel()
		defer context.AfterFunc(s.tasks.ctx, func() { time.AfterFunc(drainTime, cancel) })()
		err := await(ctx)
		if err != nil && ctx.Err() != nil {
			s.logger.Warn("dropped the files of an unanswered upload: delivery attempts fail until the client resends them with the same idempotency key", "request", id, "stream", u.stream)
		}
		ended <- err
	}()
	go func() {
		defer s.tasks.done()
		defer u.close()
		defer unread.Stop()
		if err := s.client.OfferFiles(ctx, u.stream, u.key, files); err != nil {
			s.logger.Error("handlers cannot read the uploaded files", "request", id, "error", err)
			cancel()
		}
	}()
	return ended, read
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

// callWithFiles makes a request that has files. The client waits as long as a handler reads, and answerTime more.
// A recorded request stays open afterwards, so that the client can send the files to another gateway.
func (x *exchange) callWithFiles(stream string, e event.Event) (client.Outcome, error) {
	var outcome client.Outcome
	c, options := x.client, client.CallOptions{Timeout: x.upload.requestTime(), Once: x.once}
	waiting, leave := context.WithCancel(x.r.Context())
	defer leave()
	unrecorded := x.route.request.isUnrecorded()
	result, reading := x.offerFiles(func(ctx context.Context) (err error) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		if unrecorded { // nobody can continue it
			context.AfterFunc(waiting, cancel)
		}
		outcome, err = c.CallOutcome(ctx, stream, e, options)
		return err
	})
	control := http.NewResponseController(x.w)
	_ = control.SetWriteDeadline(time.Time{}) // not every writer has deadlines
	defer func() { _ = control.SetWriteDeadline(time.Now().Add(sendTime)) }()
	x.restartTimer()
	for idle := time.NewTimer(answerTime); ; idle.Reset(answerTime) {
		select {
		case err := <-result:
			return outcome, err
		case <-reading:
		case <-idle.C:
			return client.Outcome{}, context.DeadlineExceeded
		case <-x.r.Context().Done():
			return client.Outcome{}, context.DeadlineExceeded
		}
	}
}

// offerUntilAnswered offers the files, if any, of a request whose client may not wait.
func (x *exchange) offerUntilAnswered(request event.Position) {
	c := x.client
	if x.upload.hasFiles() {
		x.offerFiles(func(ctx context.Context) error {
			_, err := c.Attach(ctx, request)
			return err
		})
	}
}

// restartTimer gives the next calls to the cluster a full answerTime.
func (x *exchange) restartTimer() {
	if x.cancel != nil {
		x.cancel()
	}
	x.ctx, x.cancel = nil, nil
}

// describeUpload describes the body of a route with files in OpenAPI: a form, or one file.
func (rt *route) describeUpload(c components) object {
	t, own := rt.request, rt.ownNames()
	file := object{"type": "string", "format": "binary"}
	if rt.raw {
		return object{"required": true, "content": object{contentBytes: object{"schema": file}}}
	}
	properties, required := object{}, []string{}
	for name, s := range t.properties {
		switch {
		case slices.Contains(own, name):
			continue
		case s.kinds.has(kindObject):
			properties[name] = file
		case s.items.has(kindObject):
			properties[name] = object{"type": "array", "items": file}
		default:
			properties[name] = c.field(t, name)
		}
		if slices.Contains(t.required(), name) {
			required = append(required, name)
		}
	}
	if len(t.fileFields()) == 0 && t.open {
		properties[defaultFileField] = file
	}
	slices.Sort(required)
	return object{"required": true, "description": "up to " + event.FormatSize(rt.maxBody), "content": object{
		contentParts: object{"schema": object{"type": "object", "properties": properties, "required": required}},
		contentBytes: object{"schema": file},
	}}
}

// bodyLimit returns the largest body that a request may have. A form may turn its POST into another method.
func (s *served) bodyLimit(r *http.Request) int64 {
	limit := int64(maxBody)
	if !s.site.takesFiles || r.Body == http.NoBody {
		return limit
	}
	other := *r
	for _, other.Method = range methods {
		if other.Method != r.Method && (r.Method != http.MethodPost || !isForm(r)) {
			continue
		}
		if rt := s.routeOf(&other); rt != nil {
			limit = max(limit, rt.maxBody)
		}
	}
	return limit
}
