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
	"github.com/edri-io/edri/managers"
)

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
	files := map[string]io.ReaderAt{}
	for digest, content := range u.content {
		files[digest] = watchedFile{content, read}
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(s.tasks.ctx))
	go func() {
		defer cancel()
		defer context.AfterFunc(s.tasks.ctx, func() { time.AfterFunc(drainTime, cancel) })()
		ended <- await(ctx)
	}()
	go func() {
		defer s.tasks.done()
		defer u.close()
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
	read    chan<- struct{}
}

// ReadAt implements io.ReaderAt.
func (f watchedFile) ReadAt(p []byte, offset int64) (int, error) {
	select {
	case f.read <- struct{}{}:
	default: // the last report is still there
	}
	return f.content.ReadAt(p, offset)
}

// callWithFiles makes a request that has files. The request stays open for laterTime, so that the client
// has time to send the files to another gateway. The client waits as long as a handler reads, and answerTime more.
func (x *exchange) callWithFiles(stream string, e event.Event) (client.Outcome, error) {
	var outcome client.Outcome
	c, options := x.client, client.CallOptions{Timeout: laterTime, Once: x.once}
	result, reading := x.offerFiles(func(ctx context.Context) (err error) {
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
	if c := x.client; x.upload.hasFiles() {
		x.offerFiles(func(ctx context.Context) error {
			_, err := c.Attach(ctx, request)
			return err
		})
	}
}

// offerWhileServed offers the files, if any, of an unrecorded request. It ends with the client's request.
func (x *exchange) offerWhileServed() {
	if served := x.context(); x.upload.hasFiles() {
		x.offerFiles(func(ctx context.Context) error {
			select {
			case <-served.Done():
			case <-ctx.Done():
			}
			return nil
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
