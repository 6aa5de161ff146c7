package gateway

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway/internal/eventdata"
	"github.com/edri-io/edri/gateway/internal/headers"
	"github.com/edri-io/edri/gateway/internal/limits"
	"github.com/edri-io/edri/gateway/internal/receive"
	"github.com/edri-io/edri/gateway/internal/sitedef"
	"github.com/edri-io/edri/internal/base/connlimit"
	"github.com/edri-io/edri/schema/check"
)

// follow carries out a route's action.
func (x *exchange) follow(rt *sitedef.Route) error {
	x.route = rt
	x.out().varyByAccept()
	if rt.IsEndless(x.r) && !connlimit.Assign(x.r) {
		return errConnections
	}
	if rt.FramesOf != nil {
		return x.postFrame(rt.FramesOf)
	}
	if rt.Webhook != nil {
		return x.webhooks().receive(rt)
	}
	wrong, err := x.receive(rt)
	if err != nil {
		return err
	}
	if err := x.takeMethod(rt); err != nil {
		return err
	}
	if rt.Account != "" {
		return x.showForm(rt.Form, x.serveAccount(rt, wrong))
	}
	if x.once, err = x.takeKey(rt); err != nil {
		return err
	}
	if x.hasLogin() && headers.IsRead(x.r) && rt.IsEndless(x.r) {
		stop, err := x.watchLogin(rt)
		if err != nil {
			return err
		}
		defer stop()
	}
	switch {
	case rt.Request != nil:
		err = x.send(rt, rt.Request, wrong, x.request)
	case rt.Notify != nil:
		err = x.send(rt, rt.Notify, wrong, x.notify)
	case rt.Tunnel != nil:
		return x.serveTunnel(rt, wrong)
	case len(wrong) > 0:
		return wrong
	case rt.Socket != nil:
		return x.serveSocket(rt)
	case rt.Events != nil:
		return x.sendEvents(rt)
	case rt.Output != nil:
		return x.sendOutput(rt)
	case rt.Blob != nil:
		return x.sendBlob(rt)
	case rt.Page == nil:
		return x.sendData(rt)
	case rt.IsEndless(x.r):
		return x.sendBlocks(rt)
	default:
		html, err := x.pageFor(rt, x.fields)
		if err == nil {
			x.sendPage(html, http.StatusOK)
		}
		return err
	}
	x.upload.Close() // the client can send its next upload as soon as it has the form's page
	return x.showForm(rt.Form, err)
}

// receive reads the request's fields, and its files if the route takes any.
func (x *exchange) receive(rt *sitedef.Route) (wrong eventdata.Invalid, err error) {
	if err := x.beginUpload(rt); err != nil {
		return nil, err
	}
	x.fields, wrong, err = receive.Fields(rt, x.r, x.user.allFields(), x.upload)
	if x.upload != nil {
		x.restartTimer() // the guard has started it
	}
	return wrong, err
}

// send makes an event of the fields, and passes it on with its stream.
func (x *exchange) send(rt *sitedef.Route, t *eventdata.Type, wrong eventdata.Invalid, by func(*sitedef.Route, string, event.Event) error) error {
	data, err := x.fields.DataOf(t, rt.OwnNames(), wrong, headers.IsForm(x.r))
	if err != nil {
		return err
	}
	stream := ""
	if rt.Stream != nil {
		if stream, err = rt.Stream.Fill(x.fields.Part); err != nil {
			return err
		}
	}
	if rt.Method != http.MethodGet { // the handler of an unrecorded request may write by a client of its own
		x.createBuckets(x.r.Context())
		x.out().noteWrite()
	}
	return by(rt, stream, x.event(x.id, t, data))
}

// call makes a request that is not recorded, and returns its response.
func (s *servedSite) call(ctx context.Context, t *eventdata.Type, stream string, e event.Event) (event.Recorded, error) {
	if err := s.checkApplied(ctx, t); err != nil {
		return event.Recorded{}, err
	}
	return s.client.Call(ctx, stream, e, client.CallOptions{Timeout: limits.AnswerTime})
}

// checkApplied returns an error unless the cluster also has the type with recorded: false. Otherwise a
// guard's cookies and the requests of GET routes would enter the history.
func (s *servedSite) checkApplied(ctx context.Context, t *eventdata.Type) error {
	if at, ok := s.applied.Load(t.Name); ok && time.Since(at.(time.Time)) < keepAnswer {
		return nil
	}
	registered, err := s.client.EventType(ctx, t.Name, 0)
	if err != nil && event.CodeOf(err) != event.CodeNotFound {
		return err
	}
	is, err := check.Decode([]byte(registered.Definition))
	if err != nil || is.Recorded() {
		return event.Errorf(event.CodeInternal, "the cluster does not have %s with recorded: false: use 'edri types apply %s'", t.Name, sitedef.TypesFile)
	}
	s.applied.Store(t.Name, time.Now())
	return nil
}

func (x *exchange) notify(rt *sitedef.Route, stream string, e event.Event) error {
	ops := []client.Op{client.AppendOp(stream, event.ExpectAny, e)}
	if x.once != nil {
		x.once.Digest = digestOf(e.Type, stream, e.Data)
		ops = slices.Insert(ops, 0, client.OnceOp(*x.once))
	}
	_, err := x.client.Commit(x.context(), ops...)
	if _, used := client.UsedAt(err); used {
		x.w.Header().Set(headers.Replayed, "true")
	} else if err != nil {
		return err
	}
	status := http.StatusAccepted
	if rt.Then != nil && x.goOn(rt, nil) {
		status = http.StatusSeeOther
	}
	x.w.WriteHeader(status)
	return nil
}

func (x *exchange) request(rt *sitedef.Route, stream string, e event.Event) error {
	if x.upload.HasFiles() {
		if err := context.Cause(x.tasks.ctx); err != nil { // no handler could read the files
			return err
		}
		x.markFiles(stream, &e)
	}
	switch {
	case rt.Request.IsUnrecorded() && x.upload.HasFiles():
		if err := x.checkApplied(x.context(), rt.Request); err != nil {
			return err
		}
	case rt.Request.IsUnrecorded():
		answer, err := x.call(x.context(), rt.Request, stream, e)
		if err != nil {
			return err
		}
		return x.answer(rt, &answer)
	case rt.Wait > 0:
		return x.requestLater(rt, stream, e)
	}
	outcome, err := x.callOutcome(stream, e)
	if err != nil {
		return err
	}
	if outcome.Replayed {
		x.w.Header().Set(headers.Replayed, "true")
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
	if x.upload.HasFiles() {
		return x.callWithFiles(stream, e)
	}
	// The call has its own timer.
	return x.client.CallOutcome(x.r.Context(), stream, e, client.CallOptions{Timeout: limits.AnswerTime, Once: x.once})
}
