package overview

import (
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
)

func TestTheOverviewPromisesNoRestoreThatMayFail(t *testing.T) {
	t.Parallel()
	for want, status := range map[string]client.ArchiveStatus{
		"your last backup":  {State: "off"},
		"not possible yet":  {State: "waiting"},
		"since the restore": {State: "restored"},
		"Another cluster":   {State: "stopped"},
		"out of reach":      {State: "writing", Problems: []string{"a base is missing"}},
	} {
		status.ArchivedUntil = time.Now()
		if card := newArchiveCard(status); card.Tone == "good" || !strings.Contains(card.Text, want) {
			t.Errorf("got %+v, want %q", card, want)
		}
	}
}
