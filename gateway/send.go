package gateway

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/connlimit"
	"github.com/edri-io/edri/internal/format/spans"
	"github.com/edri-io/edri/schema/check"
)

// follow carries out a route's action.
func (x *exchange) follow(rt *route) error {
	x.route = rt
	x.varyByAccept()
	if rt.isEndless(x.r) && !connlimit.Assign(x.r) {
		return errConnections
	}
	if rt.framesOf != nil {
		return x.postFrame(rt.framesOf)
	}
	if rt.webhook != nil {
		return x.receiveWebhook(rt)
	}
	wrong, err := x.receive(rt)
	if err != nil {
		return err
	}
	if err := x.takeMethod(rt); err != nil {
		return err
	}
	if rt.account != "" {
		return x.showForm(rt.form, x.serveAccount(rt, wrong))
	}
	if x.once, err = x.takeKey(rt); err != nil {
		return err
	}
	if x.hasLogin() && isRead(x.r) && rt.isEndless(x.r) {
		stop, err := x.watchLogin(rt)
		if err != nil {
			return err
		}
		defer stop()
	}
	switch {
	case rt.request != nil:
		err = x.send(rt, rt.request, wrong, x.request)
	case rt.notify != nil:
		err = x.send(rt, rt.notify, wrong, x.notify)
	case rt.tunnel != nil:
		return x.serveTunnel(rt, wrong)
	case len(wrong) > 0:
		return wrong
	case rt.socket != nil:
		return x.serveSocket(rt)
	case rt.events != nil:
		return x.sendEvents(rt)
	case rt.output != nil:
		return x.sendOutput(rt)
	case rt.page == nil:
		return x.sendData(rt)
	case rt.isEndless(x.r):
		return x.sendBlocks(rt)
	default:
		html, err := x.pageFor(rt, x.fields)
		if err == nil {
			x.sendPage(html, http.StatusOK)
		}
		return err
	}
	return x.showForm(rt.form, err)
}

// receive reads the request's fields, and its files if the route takes any.
func (x *exchange) receive(rt *route) (wrong invalid, err error) {
	if err := x.beginUpload(rt); err != nil {
		return nil, err
	}
	x.warnOfCheckboxes(rt)
	x.fields, wrong, err = rt.receive(x.r, x.user.allFields(), x.upload)
	if x.upload != nil {
		x.restartTimer() // the guard has started it
	}
	return wrong, err
}

// send makes an event of the fields, and passes it on with its stream.
func (x *exchange) send(rt *route, t *eventType, wrong invalid, by func(*route, string, event.Event) error) error {
	data, err := x.fields.dataOf(t, rt.ownNames(), wrong, isForm(x.r))
	if err != nil {
		return err
	}
	stream := ""
	if rt.stream != nil {
		if stream, err = rt.stream.fill(x.fields.part); err != nil {
			return err
		}
	}
	if rt.method != http.MethodGet { // the handler of an unrecorded request may write by a client of its own
		x.createBuckets(x.r.Context())
		x.noteWrite()
	}
	return by(rt, stream, x.event(x.id, t, data))
}

// event returns an event that belongs to the client's trace.
func (x *exchange) event(id string, t *eventType, data json.RawMessage) event.Event {
	e := event.Event{ID: id, Source: "/" + url.PathEscape(x.site.name), Type: t.name, DataContentType: contentJSON, Data: data}
	if !spans.On() { // else package client gives it the request's span
		spans.OfHeader(x.r.Header).Set(&e)
	}
	return e
}

// call makes a request that is not recorded, and returns its response.
func (s *served) call(ctx context.Context, t *eventType, stream string, e event.Event) (event.Recorded, error) {
	if err := s.checkApplied(ctx, t); err != nil {
		return event.Recorded{}, err
	}
	return s.client.Call(ctx, stream, e, client.CallOptions{Timeout: answerTime})
}

// checkApplied returns an error unless the cluster also has the type with recorded: false. Otherwise a
// guard's cookies and the requests of GET routes would enter the history.
func (s *served) checkApplied(ctx context.Context, t *eventType) error {
	if at, ok := s.applied.Load(t.name); ok && time.Since(at.(time.Time)) < keepAnswer {
		return nil
	}
	registered, err := s.client.EventType(ctx, t.name, 0)
	if err != nil && event.CodeOf(err) != event.CodeNotFound {
		return err
	}
	is, err := check.Decode([]byte(registered.Definition))
	if err != nil || is.Recorded() {
		return event.Errorf(event.CodeInternal, "the cluster does not have %s with recorded: false: use 'edri types apply %s'", t.name, typesFile)
	}
	s.applied.Store(t.name, time.Now())
	return nil
}

func (x *exchange) notify(rt *route, stream string, e event.Event) error {
	ops := []client.Op{client.AppendOp(stream, event.ExpectAny, e)}
	if x.once != nil {
		x.once.Digest = digestOf(e.Type, stream, e.Data)
		ops = slices.Insert(ops, 0, client.OnceOp(*x.once))
	}
	_, err := x.client.Commit(x.context(), ops...)
	if _, used := client.UsedAt(err); used {
		x.w.Header().Set(replayed, "true")
	} else if err != nil {
		return err
	}
	status := http.StatusAccepted
	if rt.then != nil && x.goOn(rt, nil) {
		status = http.StatusSeeOther
	}
	x.w.WriteHeader(status)
	return nil
}

func (x *exchange) request(rt *route, stream string, e event.Event) error {
	if x.upload.hasFiles() {
		x.markFiles(stream, &e)
	}
	switch {
	case rt.request.isUnrecorded() && x.upload.hasFiles():
		if err := x.checkApplied(x.context(), rt.request); err != nil {
			return err
		}
	case rt.request.isUnrecorded():
		answer, err := x.call(x.context(), rt.request, stream, e)
		if err != nil {
			return err
		}
		return x.answer(rt, &answer)
	case rt.wait > 0:
		return x.requestLater(rt, stream, e)
	}
	outcome, err := x.callOutcome(stream, e)
	if err != nil {
		return err
	}
	if outcome.Replayed {
		x.w.Header().Set(replayed, "true")
	}
	if len(outcome.Responses) == 0 {
		return event.Errorf(event.CodeDeadlineExceeded, "request %d had no response in time", outcome.Request)
	}
	answer := &outcome.Responses[0]
	if err := client.AsProblem(answer); err != nil {
		return err
	}
	return x.answer(rt, answer)
}

func (x *exchange) callOutcome(stream string, e event.Event) (client.Outcome, error) {
	if x.upload.hasFiles() {
		return x.callWithFiles(stream, e)
	}
	// The call has its own timer.
	return x.client.CallOutcome(x.r.Context(), stream, e, client.CallOptions{Timeout: answerTime, Once: x.once})
}
