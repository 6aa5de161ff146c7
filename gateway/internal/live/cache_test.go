package live

import (
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/slow"
)

func TestCachedAnswersEndWithAChange(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	s := newSite(t, Config{})
	ctx := testContext(t)
	if _, err := s.client.CreateBucket(ctx, "shop", client.BucketConfig{}); err != nil {
		t.Fatal(err)
	}
	put := func(key string) ID {
		t.Helper()
		changed, err := s.client.Bucket("shop").Put(ctx, key, []byte("1"), client.PutOptions{})
		if err != nil {
			t.Fatal(err)
		}
		now, err := s.hub.Now(ctx)
		if err != nil {
			t.Fatal(err)
		}
		at := ID{now.Epoch, changed}
		if err := s.hub.Reach(ctx, at); err != nil {
			t.Fatal(err)
		}
		return at
	}
	cache := NewCache[string](s.hub, 10*itemBytes)
	before := put("orders/1")
	noted := put("orders/2")
	if cache.Put("/old", "x", 1, before, Keys("shop", "orders/")) {
		t.Error("an answer is kept although its data has changed since it was read")
	}
	if !cache.Put("/all", "2", 1, noted, Keys("shop", "orders/")) || !cache.Put("/1", "1", 1, noted, Key("shop", "orders/1")) {
		t.Fatal("an answer is not kept although nothing has changed")
	}
	check := func(key string, want bool) {
		t.Helper()
		if _, ok := cache.Get(ctx, key); ok != want {
			t.Errorf("%s is served: %v, want %v", key, ok, want)
		}
	}
	check("/all", true)
	check("/1", true)
	put("orders/3")
	check("/all", false)
	check("/1", true)
	if changed, upTo := s.hub.Changed(noted, Key("shop", "orders/1")); changed || upTo.Position < noted.Position {
		t.Errorf("a key that is the same has changed: %v, up to %v", changed, upTo)
	}

	// A hub whose tail hangs misses a write. After FreshTime its cache serves nothing.
	stuck := newHub(Config{Client: s.client})
	defer stuck.Close()
	at := stuck.begin(put("orders/4"))
	cache = NewCache[string](stuck, 10*itemBytes)
	cache.Put("/1", "1", 1, at, Key("shop", "orders/1"))
	check("/1", true)
	put("orders/1")
	stuck.fresh.Store(new(time.Now().Add(-FreshTime)))
	check("/1", false)
	if ctx.Err() != nil {
		t.Error("the cache waited for the hub without a limit")
	}
}

func TestAFullCacheForgetsTheLeastUsed(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	s := newSite(t, Config{})
	at := s.append("orders", 1, 1)
	ctx := testContext(t)
	if err := s.hub.Reach(ctx, at); err != nil {
		t.Fatal(err)
	}
	cache := NewCache[int](s.hub, 3*itemBytes)
	for _, key := range []string{"a", "b", "a", "c"} { // the second a takes the place of the first
		cache.Put(key, 1, 100, at, Stream(key))
	}
	for key, want := range map[string]bool{"a": true, "b": false, "c": true} {
		if _, ok := cache.Get(ctx, key); ok != want {
			t.Errorf("%s is there: %v, want %v", key, ok, want)
		}
	}
	if cache.Put("d", 1, 3*itemBytes, at, Stream("d")) {
		t.Error("a value larger than the cache is kept")
	}
	if n := len(s.hub.index.watchers); n != 2 {
		t.Errorf("the hub watches %d channels for 2 answers", n)
	}
}
