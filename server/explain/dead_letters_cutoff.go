package explain

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

// DeadCutoff describes the dead letters that a person has seen, so that a change of all dead letters takes only these.
// The zero value describes none.
type DeadCutoff struct {
	Count   int
	Through event.Position // the highest of their positions
	Stamp   int64          // when the last of them became a dead letter, in nanoseconds since 1970
}

// Add includes the next dead letter of a list.
func (c *DeadCutoff) Add(d client.DeadLetter) {
	*c = DeadCutoff{c.Count + 1, d.Position, max(c.Stamp, d.Stamp.UnixNano())}
}

// String returns TIME/POSITION/COUNT.
func (c *DeadCutoff) String() string {
	return fmt.Sprintf("%s/%d/%d", time.Unix(0, c.Stamp).UTC().Format(time.RFC3339Nano), c.Through, c.Count)
}

// ParseDeadCutoff reads the result of DeadCutoff.String.
func ParseDeadCutoff(text string) (DeadCutoff, error) {
	if parts := strings.Split(text, "/"); len(parts) == 3 {
		stamp, stampErr := time.Parse(time.RFC3339Nano, parts[0])
		through, throughErr := strconv.ParseUint(parts[1], 10, 64)
		count, countErr := strconv.Atoi(parts[2])
		if stampErr == nil && throughErr == nil && countErr == nil {
			return DeadCutoff{count, event.Position(through), stamp.UnixNano()}, nil
		}
	}
	return DeadCutoff{}, event.Errorf(event.CodeInvalid, "cutoff %+q: must be the cut-off that 'edri subscriptions dead' has printed", text)
}

// Change passes the positions of the dead letters within the cut-off to a function such as Client.Redrive. It returns
// how many dead letters it has changed and tried. If the list had only some dead letters, isChosen selects these.
// Otherwise it is nil.
func (c *DeadCutoff) Change(ctx context.Context, cluster *client.Client, subscription string, isChosen func(client.DeadLetter) bool,
	change func([]event.Position) (int, error),
) (count, tried int, _ error) {
	var positions []event.Position
	for letter, err := range cluster.DeadLetters(ctx, subscription, client.Linearizable) {
		if err != nil {
			return 0, 0, err
		}
		if letter.Position > c.Through {
			break
		}
		if letter.Stamp.UnixNano() <= c.Stamp && (isChosen == nil || isChosen(letter)) {
			positions = append(positions, letter.Position)
		}
	}
	if len(positions) > c.Count { // later ones have the same stamp while a new leader's clock is behind
		return 0, 0, event.Errorf(event.CodeCheckFailed, "nothing was changed, because there are more dead letters now; look at them again")
	}
	for some := range slices.Chunk(positions, maxRedrive) {
		n, err := change(some)
		count += n
		if err != nil {
			return count, len(positions), event.Errorf(event.CodeOf(err), "after %d dead letters: %s", count, ErrorText(err))
		}
	}
	return count, len(positions), nil
}
