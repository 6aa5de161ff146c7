package server

import (
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
)

// A long key and a deleted bucket have no subject by which a watch could be found.
func TestEachChangeWakesItsWatches(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c, ctx := withKeys(t)
	must[client.BucketInfo](t)(c.CreateBucket(ctx, "b", client.BucketConfig{}))
	b, long := c.Bucket("b"), "p/"+strings.Repeat("k", event.MaxNameBytes)
	keys := []string{"p/1", "q", long}
	first := must[event.Position](t)(b.Put(ctx, "first", nil, client.PutOptions{}))
	watches := map[*client.KeyWatch][]string{}
	for o, wanted := range map[client.WatchOptions][]string{
		{}:                           keys,
		{Key: "q"}:                   {"q"},
		{Key: long}:                  {long},
		{Prefix: "p/"}:               {"p/1", long},
		{Prefix: long[:len(long)-1]}: {long},
		{Key: "p"}:                   nil,
	} {
		o.From = first + 1
		w := b.Watch(ctx, o)
		defer w.Close()
		watches[w] = wanted
	}
	next := func(w *client.KeyWatch) client.KeyEntry {
		for w.Next() {
			if len(w.Changes()) > 0 {
				return w.Changes()[0]
			}
		}
		t.Fatal(w.Err())
		return client.KeyEntry{}
	}
	for range 2 { // in the second round the watches are open, and sleep
		for _, key := range keys {
			revision := must[event.Position](t)(b.Put(ctx, key, nil, client.PutOptions{}))
			for w, wanted := range watches {
				if slices.Contains(wanted, key) && next(w).Revision != revision {
					t.Errorf("the watch of %.9q got %+v, want revision %d", wanted, w.Changes(), revision)
				}
			}
		}
	}
	if err := c.DeleteBucket(ctx, "b"); err != nil {
		t.Fatal(err)
	}
	for w, wanted := range watches {
		if got := next(w); got.Kind != client.BucketDeleted {
			t.Errorf("the watch of %.9q got %+v", wanted, got)
		}
	}
}

func TestAWatchBeginsBeforeItsFirstNext(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c, ctx := withKeys(t)
	b := c.Bucket("default")
	for range 2 { // the bucket is empty in the first round
		w := b.Watch(ctx, client.WatchOptions{Key: "k"})
		defer w.Close()
		revision := must[event.Position](t)(b.Put(ctx, "k", nil, client.PutOptions{}))
		for w.Position() < revision {
			if !w.Next() {
				t.Fatal(w.Err())
			}
		}
		if got := w.Changes(); len(got) != 1 || got[0].Revision != revision {
			t.Errorf("got %+v, want revision %d", got, revision)
		}
	}
}
