package api

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"log/slog"
	"net/http"
	"strings"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/store"
)

// codeHeader has edri's own code in an error of any protocol, whose statuses each stand for several.
const codeHeader = "Edri-Error-Code"

// challenge adds the header that every 401 must have (RFC 9110, 15.5.2).
func challenge(h http.Header, code event.Code) {
	if code == event.CodeUnauthenticated {
		h.Set("WWW-Authenticate", `Bearer realm="edri"`)
	}
}

// status is the wire status of an error code.
type status struct {
	rpc  connect.Code
	http int
}

// statuses has every code. Where a retry of the same may succeed, it is
// unavailable (503); clients of both protocols do that by themselves.
var statuses = map[event.Code]status{
	event.CodeInvalid:          {connect.CodeInvalidArgument, http.StatusBadRequest},
	event.CodeNotFound:         {connect.CodeNotFound, http.StatusNotFound},
	event.CodeExists:           {connect.CodeAlreadyExists, http.StatusConflict},
	event.CodeRevisionConflict: {connect.CodeAborted, http.StatusConflict},
	event.CodeIDConflict:       {connect.CodeAlreadyExists, http.StatusConflict},
	event.CodeCheckFailed:      {connect.CodeAborted, http.StatusConflict},
	event.CodeSessionExpired:   {connect.CodeFailedPrecondition, http.StatusConflict},
	event.CodeStaleToken:       {connect.CodeFailedPrecondition, http.StatusConflict},
	event.CodeAlreadyAcked:     {connect.CodeFailedPrecondition, http.StatusConflict},
	event.CodeAlreadyAnswered:  {connect.CodeFailedPrecondition, http.StatusConflict},
	event.CodeNoResponder:      {connect.CodeFailedPrecondition, http.StatusConflict},
	event.CodeRunEnded:         {connect.CodeFailedPrecondition, http.StatusConflict},
	event.CodeBroken:           {connect.CodeAborted, http.StatusBadGateway},
	event.CodeCompacted:        {connect.CodeOutOfRange, http.StatusGone},
	event.CodeEpochChanged:     {connect.CodeFailedPrecondition, http.StatusConflict},
	event.CodeTooLarge:         {connect.CodeInvalidArgument, http.StatusRequestEntityTooLarge},
	event.CodeQuotaExceeded:    {connect.CodeResourceExhausted, http.StatusTooManyRequests},
	event.CodeNoSpace:          {connect.CodeResourceExhausted, http.StatusInsufficientStorage},
	event.CodeOverloaded:       {connect.CodeUnavailable, http.StatusServiceUnavailable},
	event.CodeNotLeader:        {connect.CodeUnavailable, http.StatusServiceUnavailable},
	event.CodeUnavailable:      {connect.CodeUnavailable, http.StatusServiceUnavailable},
	event.CodeOutcomeUnknown:   {connect.CodeUnknown, http.StatusGatewayTimeout},
	event.CodeDeadlineExceeded: {connect.CodeDeadlineExceeded, http.StatusGatewayTimeout},
	event.CodeUnauthenticated:  {connect.CodeUnauthenticated, http.StatusUnauthorized},
	event.CodeDenied:           {connect.CodePermissionDenied, http.StatusForbidden},
	event.CodeInternal:         {connect.CodeInternal, http.StatusInternalServerError},
}

// statusOf returns the code's status; a code without one is internal.
func statusOf(code event.Code) status {
	if s, ok := statuses[code]; ok {
		return s
	}
	return statuses[event.CodeInternal]
}

// failures turns any error into one that may leave the node.
type failures struct {
	logger *slog.Logger
	// corrupt is told of damage that a read met.
	corrupt func(error)
}

// public returns the error as one of edri's own. Of any other error the caller gets
// only a reference, by which the operator finds the rest in the log.
func (f *failures) public(ctx context.Context, err error) *event.Error {
	var own *event.Error
	switch {
	case errors.As(err, &own) && own.Code != event.CodeInternal:
		callerOf(ctx).refused(own)
		return own
	case errors.Is(err, store.ErrCorrupt):
		f.corrupt(err)
	case errors.Is(err, context.DeadlineExceeded):
		return event.Errorf(event.CodeDeadlineExceeded, "the request timed out")
	case errors.Is(err, context.Canceled), ctx.Err() != nil:
		return event.Errorf(event.CodeUnavailable, "the request was cancelled")
	}
	var b [8]byte
	_, _ = rand.Read(b[:]) // never fails
	reference := hex.EncodeToString(b[:])
	f.logger.Error("request failed", "reference", reference, "error", err)
	return event.Errorf(event.CodeInternal, "internal error, reference %s in the node's log", reference)
}

// rpc returns the error as connect sends it by a protocol, with an edri.v1.Error as detail.
func (f *failures) rpc(ctx context.Context, protocol string, err error) error {
	if err == nil {
		return nil
	}
	if _, ok := errors.AsType[*connect.Error](err); ok {
		return err // connect's own, such as a stream that the caller broke off
	}
	return rpcError(forProtocol(protocol, f.public(ctx, err)))
}

// refusal returns the function that refuses a request before it has a handler, in the protocol of
// its path.
func refusal() func(http.ResponseWriter, *http.Request, *event.Error) {
	writer := connect.NewErrorWriter()
	return func(w http.ResponseWriter, r *http.Request, e *event.Error) {
		procedure := strings.HasPrefix(r.URL.Path, "/edri.v1.") || strings.HasPrefix(r.URL.Path, reflectionPrefix)
		if !procedure || !writer.IsSupported(r) {
			refuseRoute(w, r, newProblem(e))
			return
		}
		if e.RetryAfter > 0 {
			w.Header().Set("Retry-After", retryAfter(e.RetryAfter))
		}
		_ = writer.Write(w, r, rpcError(e)) // the caller is gone otherwise
	}
}

func rpcError(e *event.Error) *connect.Error {
	out := connect.NewError(statusOf(e.Code).rpc, e)
	out.Meta().Set(codeHeader, string(e.Code))
	challenge(out.Meta(), e.Code)
	message := &edriv1.Error{}
	if err := proto.Unmarshal(event.AppendError(nil, e), message); err == nil {
		if detail, err := connect.NewErrorDetail(message); err == nil {
			out.AddDetail(detail)
		}
	}
	return out
}
