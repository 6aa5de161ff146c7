package backup

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/server/backups"
)

func TestVerifyComparesTheArchiveWithTheCluster(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	end, problems := time.Unix(100, 0), []string{"the bucket is full"}
	for name, test := range map[string]struct {
		status client.ArchiveStatus
		want   error
	}{
		"a mended loss":     {client.ArchiveStatus{State: "writing", ArchivedUntil: end, Problems: problems}, nil},
		"a long setting":    {client.ArchiveStatus{State: "writing", Lag: time.Hour}, nil},
		"failing uploads":   {client.ArchiveStatus{State: "writing", Lag: time.Hour, Problems: problems}, app.ErrUnhealthy},
		"a write in flight": {client.ArchiveStatus{State: "writing", ArchivedUntil: end.Add(1)}, nil},
		"taken over":        {client.ArchiveStatus{State: "stopped"}, app.ErrUnhealthy},
		"a lost end":        {client.ArchiveStatus{State: "writing", ArchivedUntil: end.Add(1), Problems: problems}, backups.ErrDamaged},
	} {
		verified := backups.VerifiedArchive{Restored: &backups.Replayed{Position: 7}}
		err := compareWithCluster(&verified, &liveArchive{test.status, client.Status{LastPosition: 8, LastStamp: end.Add(1)}})
		if !errors.Is(err, test.want) || (err == nil) != (verified.Problems == nil) {
			t.Errorf("%s: got %v and %q, want %v", name, err, verified.Problems, test.want)
		}
	}
}

func TestAPrintedTimeIsATargetWithinReach(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	from := time.Unix(100, 5)
	for _, to := range []time.Time{from, from.Add(time.Second)} {
		for text := range strings.SplitSeq(restorableTimes(client.RestorableRange{From: from, To: to}), " to ") {
			got, err := parseZonedTime("at", text, to)
			if err != nil {
				t.Fatal(err)
			}
			if got.Before(from) || got.After(to) {
				t.Errorf("%s is outside %v to %v", text, from, to)
			}
		}
	}
	if got, err := parseZonedTime("at", "1970-01-01T01:01:40+0100", from); err != nil || got.Unix() != 100 {
		t.Errorf("an offset without a colon: got %v, %v", got, err)
	}
	if got, err := parseZonedTime("at", "1970-01-01 00:01:40.500 UTC", from); err != nil || got.UnixMilli() != 100_500 {
		t.Errorf("the console's time gives %v, %v", got, err)
	}
}
