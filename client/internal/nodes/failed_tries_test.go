package nodes

import (
	"testing"

	"github.com/edri-io/edri/event"
)

// A server's answer is the reason until that server is lost too: "the node is stopping" must not
// explain an outage of hours.
func TestAnAnswerExplainsUntilItsServerIsLost(t *testing.T) {
	t.Parallel()
	living, dead := &Server{}, &Server{}
	stopping := event.Errorf(event.CodeUnavailable, "the node is stopping")
	refused := event.Errorf(event.CodeUnavailable, "connection refused")
	denied := event.Errorf(event.CodeDenied, "by a proxy")
	var tried Tries
	for i, step := range []struct {
		Failure
		want *event.Error
	}{
		{Failure{dead, refused, false}, refused},
		{Failure{living, stopping, true}, stopping},
		{Failure{dead, refused, false}, stopping},
		{Failure{dead, denied, false}, denied},
		{Failure{living, refused, false}, refused},
		{Failure{dead, refused, false}, refused},
	} {
		tried.Failed(t.Context(), step.Failure)
		if got := tried.Explain(step.Err); got.Error() != step.want.Error() {
			t.Errorf("step %d: got %v, want %v", i, got, step.want)
		}
	}
}
