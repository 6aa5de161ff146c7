package console

import (
	"context"
	"net/http"
	"strings"

	"github.com/edri-io/edri/event"
)

// diagnose is newProblem for a read. After a timeout it finds out whether the cluster is the cause.
func diagnose(v *visit, err error) problem {
	e := event.AsError(err)
	if v.client == nil || e.Code != event.CodeUnavailable && e.Code != event.CodeDeadlineExceeded {
		return newProblem(err)
	}
	if strings.Contains(e.Message, "no leader is known") { // a secured node then tells nobody its status
		return noLeader.about(e)
	}
	ctx, cancel := context.WithTimeout(v.request.Context(), statusTimeout)
	defer cancel()
	switch status, statusErr := v.client.Status(ctx); {
	case statusErr != nil:
		return unreachable.about(e)
	case status.LeaderID == "":
		return noLeader.about(e)
	}
	return newProblem(err)
}

// writeProblem answers with a problem that the script puts into a dialog or a form.
func (h *Handler) writeProblem(w http.ResponseWriter, r *http.Request, err error) {
	h.problemAnswer(err).write(w, r)
}

func (h *Handler) problemAnswer(err error) answer {
	p := newProblem(err)
	return answer{status: p.status, html: visible(h.render("problem", p))}
}
