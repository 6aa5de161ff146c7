package core

import (
	"fmt"
	"testing"
)

// BenchmarkStateHash measures the cost of the state's hash for an event: an entry's
// begin and end, with the bytes that so many appends leave for it.
func BenchmarkStateHash(b *testing.B) {
	for _, events := range []int{1, 16, 78, 250} {
		b.Run(fmt.Sprintf("events=%d", events), func(b *testing.B) {
			c, err := Open(b.TempDir(), Config{})
			if err != nil {
				b.Fatal(err)
			}
			defer func() { _ = c.Close() }()
			entry := newLoad(b, c, 64).batch(b, events)
			if _, err := c.Apply(2, 1, entry); err != nil {
				b.Fatal(err)
			}
			index := uint64(2)
			b.ReportAllocs()
			b.ResetTimer()
			for done := 0; done < b.N; done += events {
				index++
				c.applier.hash.Begin(&c.applier.meta)
				c.applier.meta.Hash = c.applier.hash.End(index, 1, &c.applier.meta, c.applier.results, c.applier.recent.OfEntry())
			}
		})
	}
}
