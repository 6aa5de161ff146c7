package client_test

import (
	"context"
	"slices"
	"testing"

	"github.com/edri-io/edri/client"
)

// followConfig follows the advice of docs/guides/keys.md.
func followConfig(ctx context.Context, bucket *client.Bucket, use func([]client.KeyEntry)) error {
	page, err := bucket.Page(ctx, "config/", "", 0, client.KeyReadOptions{}) // up to 1,000 keys; see page.More
	if err != nil {
		return err
	}
	use(page.Keys)
	w := bucket.Watch(ctx, client.WatchOptions{Prefix: "config/", From: page.Position + 1})
	defer w.Close()
	for w.Next() {
		use(w.Changes())
	}
	return w.Err()
}

func TestAWatchAfterAListMissesNoChange(t *testing.T) {
	t.Parallel()
	ctx, c := emptyNode(t)
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	bucket := c.Bucket("default")
	put := func(key string) {
		if _, err := bucket.Put(ctx, key, []byte("1"), client.PutOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	put("config/listed")
	var got []string
	err := followConfig(ctx, bucket, func(entries []client.KeyEntry) {
		for _, e := range entries {
			if got = append(got, e.Key); len(got) > 1 {
				stop()
				continue
			}
			put("other") // between the list and the watch
			put("config/watched")
		}
	})
	if want := []string{"config/listed", "config/watched"}; !slices.Equal(got, want) {
		t.Errorf("got %q, %v, want %q", got, err, want)
	}
}
