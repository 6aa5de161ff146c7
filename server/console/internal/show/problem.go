package show

import (
	"net/http"
	"regexp"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/nobucket"
)

// Problem is the picture of an error.
type Problem struct {
	Title, Remedy string
	Command       string // that helps; may be empty
	Picture       string // a name that the template "picture" knows
	HTTPStatus    int

	Code       event.Code
	Message    string
	Violations []event.Violation
}

var (
	NoLeader = Problem{
		Title: "The cluster has no leader", Picture: "leader", HTTPStatus: http.StatusServiceUnavailable, Command: "edri cluster status",
		Remedy: "An election takes a few seconds. If it takes longer, start the stopped nodes: more than half of them must run.",
	}
	Unreachable = Problem{
		Title: "The cluster does not answer", Picture: "connection", HTTPStatus: http.StatusServiceUnavailable, Command: "edri cluster status",
		Remedy: "Check that more than half of the nodes run and reach each other.",
	}
	conflict = Problem{Title: "This does not fit the present state", Remedy: "Look at the page again, then decide.", HTTPStatus: http.StatusConflict}
	badInput = Problem{Title: "This input is not valid", Remedy: "Correct it and try again.", HTTPStatus: http.StatusBadRequest}
)

// problems has the pictures by code. A code that is missing here is a conflict.
var problems = map[event.Code]Problem{
	event.CodeInvalid:     badInput,
	event.CodeTooLarge:    badInput,
	event.CodeNotLeader:   NoLeader,
	event.CodeUnavailable: Unreachable,
	event.CodeNotFound:    {Title: "Not found", Remedy: "Check the name. It may have been deleted.", Picture: "missing", HTTPStatus: http.StatusNotFound},
	event.CodeCompacted: {Title: "These events were deleted", Picture: "missing", HTTPStatus: http.StatusGone, Command: "edri retention show",
		Remedy: "Retention or a purge has removed them. Only a backup may still have them."},
	event.CodeDenied: {Title: "You do not have permission to do this", Picture: "right", HTTPStatus: http.StatusForbidden, Command: "edri whoami",
		Remedy: "Ask an administrator for a role that has this permission."},
	event.CodeUnauthenticated: {Title: "The cluster does not accept your credentials", Picture: "right", HTTPStatus: http.StatusUnauthorized,
		Remedy: "Nothing was changed. Use a valid token or certificate."},
	event.CodeOutcomeUnknown: {Title: "The outcome is unknown", Picture: "connection", HTTPStatus: http.StatusGatewayTimeout,
		Remedy: "The change may have taken effect, or may still do so. Look at the page before you try again."},
	event.CodeDeadlineExceeded: {Title: "This took too long", Picture: "connection", HTTPStatus: http.StatusGatewayTimeout,
		Remedy: "Narrow the search, or try again. A change may have taken effect."},
	event.CodeOverloaded:    {Title: "The cluster is overloaded", Remedy: "Try again in a moment.", HTTPStatus: http.StatusServiceUnavailable},
	event.CodeNoSpace:       {Title: "The disks are nearly full", Remedy: "Free space, or keep fewer events.", Command: "edri retention show", HTTPStatus: http.StatusInsufficientStorage},
	event.CodeQuotaExceeded: {Title: "A limit is reached", Remedy: "Delete something, or raise the limit.", HTTPStatus: http.StatusTooManyRequests},
	event.CodeInternal:      {Title: "Something went wrong", Remedy: "The node's log has the details.", HTTPStatus: http.StatusInternalServerError},
}

var beginsWithWord = regexp.MustCompile(`^[a-z]+:? `)

// ErrorSentence makes a sentence of an error's message. A name at its beginning, such as order-17, keeps its case.
func ErrorSentence(message string) string {
	message = strings.TrimSpace(message)
	if beginsWithWord.MatchString(message) {
		message = Sentence(message)
	}
	if strings.TrimRight(message, ".?!…") != message || message == "" {
		return message
	}
	return message + "."
}

// NewProblem returns the picture of an error.
func NewProblem(err error) Problem {
	e := event.AsError(err)
	if nobucket.Is(err) {
		e = nobucket.Error(strings.TrimPrefix(e.Stream, event.KeyStreamPrefix))
	}
	p, known := problems[e.Code]
	if !known {
		p = conflict
	}
	return p.About(e)
}

// About adds the details of an error to a picture.
func (p Problem) About(e *event.Error) Problem {
	p.Code, p.Message, p.Violations = e.Code, Short(2000, e.Message), e.Violations[:min(len(e.Violations), 20)]
	return p
}
