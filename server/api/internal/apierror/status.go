package apierror

import (
	"net/http"
	"strings"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/errorwire"
)

// CodeHeader has edri's own code in an error of any protocol, whose statuses each stand for several.
const CodeHeader = "Edri-Error-Code"

// challenge adds the header that every 401 must have (RFC 9110, 15.5.2).
func challenge(h http.Header, code event.Code) {
	if code == event.CodeUnauthenticated {
		h.Set("WWW-Authenticate", `Bearer realm="edri"`)
	}
}

// Status is the wire status of an error code.
type Status struct {
	RPC  connect.Code
	http int
}

// Statuses has every code. Where a retry of the same may succeed, it is
// unavailable (503); clients of both protocols do that by themselves.
var Statuses = map[event.Code]Status{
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

// StatusOf returns the code's status; a code without one is internal.
func StatusOf(code event.Code) Status {
	if s, ok := Statuses[code]; ok {
		return s
	}
	return Statuses[event.CodeInternal]
}

// Refusal returns the function that refuses a request before it has a handler, in the protocol of
// its path.
func Refusal() func(http.ResponseWriter, *http.Request, *event.Error) {
	writer := connect.NewErrorWriter()
	return func(w http.ResponseWriter, r *http.Request, e *event.Error) {
		procedure := strings.HasPrefix(r.URL.Path, "/edri.v1.") || strings.HasPrefix(r.URL.Path, reflectionPrefix)
		if !procedure || !writer.IsSupported(r) {
			RefuseRoute(w, r, NewProblem(e))
			return
		}
		if e.RetryAfter > 0 {
			w.Header().Set("Retry-After", retryAfter(e.RetryAfter))
		}
		_ = writer.Write(w, r, RPC(e)) // the caller is gone otherwise
	}
}

// RPC returns an error in the form that connect sends, with an edri.v1.Error as its detail.
func RPC(e *event.Error) *connect.Error {
	out := connect.NewError(StatusOf(e.Code).RPC, e)
	out.Meta().Set(CodeHeader, string(e.Code))
	challenge(out.Meta(), e.Code)
	message := &edriv1.Error{}
	if err := proto.Unmarshal(errorwire.Append(nil, e), message); err == nil {
		if detail, err := connect.NewErrorDetail(message); err == nil {
			out.AddDetail(detail)
		}
	}
	return out
}

// Invalid is the error of a request that cannot be decoded.
func Invalid(err error) error {
	return event.Errorf(event.CodeInvalid, "%v", err)
}

// TryAgainIfCompacted is for a search that does not ask for deleted events.
func TryAgainIfCompacted(err error) error {
	if event.CodeOf(err) == event.CodeCompacted {
		return event.Errorf(event.CodeUnavailable, "retention deleted a file while it was read; try again")
	}
	return err
}

// reflectionPrefix begins the paths of both versions of gRPC reflection.
const reflectionPrefix = "/grpc.reflection."
