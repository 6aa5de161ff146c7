package kv

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
)

func TestAnErasureWaitsUntilADeletedBucketIsSwept(t *testing.T) {
	t.Parallel()
	c := newCabinet(t)
	waits := func() bool {
		v := c.Core.View()
		defer v.Close()
		list, err := v.Leftovers(1)
		if err != nil {
			t.Fatal(err)
		}
		return len(list) > 0
	}
	for _, name := range []string{"a", "b", "c"} {
		c.Must(makeBucket(name, &edriv1.BucketConfig{History: 2}))
		c.Must(put(name, "k", "v"))
	}
	c.Must(remove("c", "k")) // only its history is left
	equal(t, "with all buckets", waits(), false)
	for _, name := range []string{"b", "c"} {
		c.Must(dropBucket(name))
		equal(t, "before the sweep of "+name, waits(), true)
		c.pass(1)
		equal(t, "after the sweep of "+name, waits(), false)
	}
}

func TestOnlyResultsWithEntriesQuoteData(t *testing.T) {
	t.Parallel()
	c := newCabinet(t)
	puts := inTransaction(put(DefaultBucket, "k", "v"))
	for _, test := range []struct {
		op   *edriv1.Op
		want bool
	}{
		{put(DefaultBucket, "k", "v"), false},
		{transact(&edriv1.KeyTransaction{Then: []*edriv1.KeyOp{puts, getting(DefaultBucket, "none")}}), false},
		{transact(&edriv1.KeyTransaction{Then: []*edriv1.KeyOp{puts, getting(DefaultBucket, "k")}}), true},
	} {
		result, err := proto.Marshal(c.Must(test.op))
		if got := quotes(result); got != test.want || err != nil {
			t.Errorf("%v: got %v, %v", test.op, got, err)
		}
	}
}
