package explain

import (
	"fmt"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/workflows"
)

func TestFailuresAreGroupedByTheirErrors(t *testing.T) {
	t.Parallel()
	groups, err := GroupFailures(func(yield func(client.Run, error) bool) {
		for i, failure := range []string{"order 7 is late", "", "no truck", "order 8 is late", "order x is late"} {
			r := client.Run{RunID: client.RunID{ID: fmt.Sprint("o-", i)}, Type: "fulfil", Ended: time.Unix(int64(i), 0)}
			if failure != "" {
				r.Err = workflows.NewError("late", failure, nil)
			}
			if !yield(r, nil) {
				return
			}
		}
	})
	var got string
	for _, g := range groups {
		got += fmt.Sprintf("%d %s %s %d; ", g.Count, g.Example.ID, g.Example.Err.Message, g.Last.Unix())
	}
	if want := "2 o-0 order 7 is late 3; 1 o-2 no truck 2; 1 o-4 order x is late 4; "; got != want || err != nil {
		t.Errorf("got  %s, %v\nwant %s", got, err, want)
	}
}

func TestFilterOfFlags(t *testing.T) {
	t.Parallel()
	for _, c := range [][4]string{
		{"", "", "", ""}, {`a = 1`, "", "", `a = 1`}, {" ", "failed", "", `status = "failed"`},
		{`a = 1 or b = 2`, "failed", `1"d`, `status = "failed" and (started >= "1\"d" or ended >= "1\"d") and (a = 1 or b = 2)`},
	} {
		if got := FilterOf(c[0], c[1], c[2]); got != c[3] {
			t.Errorf("got %s, want %s", got, c[3])
		}
	}
}
