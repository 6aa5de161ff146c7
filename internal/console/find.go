package console

import (
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

// Bounds of a search.
const (
	maxSearchedBuckets = 20
	maxSimilarStreams  = 8
)

func init() { addPage(page{Path: "find", Template: "find", Load: loadFind}) }

// match is a thing that has the searched name.
type match struct{ Kind, Name, Link string }

// loadFind opens the only thing with a name, or lists the candidates.
func loadFind(v *visit) (any, error) {
	text := strings.TrimSpace(v.query.Get("q"))
	if text == "" {
		return nil, redirect(Base)
	}
	v.Title, v.Still = "Find "+short(40, text), true
	found, err := v.find(text)
	if err != nil {
		return nil, err
	}
	if len(found) == 1 {
		return nil, redirect(found[0].Link)
	}
	streams, _, _ := v.client.StreamPage(v.ctx, text, "", maxSimilarStreams) // these are only suggestions
	for _, s := range streams {
		if s.Name != text {
			found = append(found, match{"stream", s.Name, link("events", "stream", s.Name)})
		}
	}
	return found, nil
}

// find looks a name up as each kind of thing. It fails only if the cluster cannot answer.
func (v *visit) find(text string) (found []match, failure error) {
	try := func(kind, name, link string, lookUp func() error) {
		if failure != nil {
			return
		}
		switch err := lookUp(); event.CodeOf(err) {
		case "":
			found = append(found, match{kind, name, link})
		case event.CodeUnavailable, event.CodeNotLeader, event.CodeDeadlineExceeded:
			failure = err
		}
	}
	c, ctx := v.client, v.ctx
	key := func(bucket, key string) {
		try("key", bucket+"/"+key, link("key", "bucket", bucket, "key", key), func() error {
			return errorOf(c.Bucket(bucket).Get(ctx, key, client.KeyReadOptions{}))
		})
	}
	if position, err := parsePosition(text); err == nil {
		try("event", number(position), link("event", "position", position), func() error { return errorOf(c.Get(ctx, position, client.ReadOptions{})) })
	}
	try("run", text, link("run", "id", text), func() error { return errorOf(c.Run(ctx, client.RunID{ID: text}, client.Stale)) })
	try("stream", text, link("events", "stream", text), func() error { return errorOf(c.Stream(ctx, text, client.ReadOptions{})) })
	try("subscription", text, link("subscription", "name", text), func() error { return errorOf(c.Subscription(ctx, text, client.Stale)) })
	try("schedule", text, link("schedule", "name", text), func() error { return errorOf(c.Schedule(ctx, text, client.Stale)) })
	if bucket, name, both := strings.Cut(text, "/"); both {
		key(bucket, name)
	}
	buckets, _, _ := take(c.Buckets(ctx, "", client.KeyReadOptions{}), maxSearchedBuckets) // the user may lack the right
	for _, b := range buckets {
		key(b.Name, text)
	}
	return found, failure
}

func errorOf[T any](_ T, err error) error { return err }
