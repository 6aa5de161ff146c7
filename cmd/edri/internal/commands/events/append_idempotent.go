package events

import (
	"context"
	"crypto/sha256"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

// appendOnce appends an event. If it has an idempotency key that was used before, it is a duplicate of the
// first event with that key, whose id may be another.
func appendOnce(ctx context.Context, c *client.Client, key, stream string, expected event.Expected, e event.Event) (client.Appended, error) {
	if key == "" {
		return c.Append(ctx, stream, expected, e)
	}
	same := e
	same.ID = ""
	digest := sha256.Sum256(same.AppendJSON([]byte(stream + "\n")))
	result, err := c.Commit(ctx, client.OnceOp(client.Once{Key: key, Digest: digest[:]}), client.AppendOp(stream, expected, e))
	if first, used := client.UsedAt(err); used {
		return client.Appended{Position: first, Duplicate: true}, nil
	}
	if err != nil {
		return client.Appended{}, err
	}
	return result.Results[1].Appended, nil
}
