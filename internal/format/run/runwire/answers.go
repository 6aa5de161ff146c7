package runwire

import (
	"slices"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/internal/format/run"
)

// works has the answers, at their numbers in edri.v1.ChangeAnswer.Work.
var works = []run.Work{"", run.SameWork, run.OtherWork, run.UnknownWork}

// AnswersMessage returns the operation that gives answers about changed calls.
func AnswersMessage(workflow string, deployWithin time.Duration, answers []run.ChangeAnswer) *edriv1.AnswerChanges {
	m := &edriv1.AnswerChanges{Workflow: workflow, DeployWithin: int64(deployWithin)}
	for _, a := range answers {
		m.Answers = append(m.Answers, AnswerMessage(a))
	}
	return m
}

// AnswerMessage converts an answer without its time. An unknown Work becomes unspecified, which the cluster refuses.
func AnswerMessage(a run.ChangeAnswer) *edriv1.ChangeAnswer {
	work := edriv1.ChangeAnswer_Work(max(0, slices.Index(works, a.Work)))
	return &edriv1.ChangeAnswer{Name: a.Name, Work: work, RenamedTo: a.RenamedTo}
}

// AnswerOf converts an answer that the cluster has kept.
func AnswerOf(m *edriv1.KeptAnswer) run.ChangeAnswer {
	a := run.ChangeAnswer{Name: m.GetAnswer().GetName(), RenamedTo: m.GetAnswer().GetRenamedTo(), Until: time.Unix(0, m.Until).UTC()}
	if work := int(m.GetAnswer().GetWork()); 0 <= work && work < len(works) {
		a.Work = works[work]
	}
	return a
}
