package console

import (
	"context"
	"net/http"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/console/internal/health"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/console/internal/ui"
)

// diagnose is show.NewProblem for a read. After a timeout it finds out whether the cluster is the cause.
func diagnose(v *ui.Visit, err error) show.Problem {
	e := event.AsError(err)
	if v.Client == nil || e.Code != event.CodeUnavailable && e.Code != event.CodeDeadlineExceeded {
		return show.NewProblem(err)
	}
	if strings.Contains(e.Message, "no leader is known") { // a secured node then tells nobody its status
		return show.NoLeader.About(e)
	}
	ctx, cancel := context.WithTimeout(v.Request.Context(), health.StatusTimeout)
	defer cancel()
	switch status, statusErr := v.Client.Status(ctx); {
	case statusErr != nil:
		return show.Unreachable.About(e)
	case status.LeaderID == "":
		return show.NoLeader.About(e)
	}
	return show.NewProblem(err)
}

// writeProblem answers with a problem that the script puts into a dialog or a form.
func (h *Handler) writeProblem(w http.ResponseWriter, r *http.Request, err error) {
	h.problemAnswer(err).write(w, r)
}

func (h *Handler) problemAnswer(err error) answer {
	p := show.NewProblem(err)
	return answer{status: p.HTTPStatus, html: show.Visible(h.render("problem", p))}
}
