package kv

import "github.com/edri-io/edri/core"

func prefetchPut(p core.Prefetch, o putOp) { prefetchKey(p, o.bucket, o.key) }

func prefetchDelete(p core.Prefetch, o deleteOp) { prefetchKey(p, o.bucket, o.key) }

func prefetchKey(p core.Prefetch, bucket, key []byte) {
	row := p.Get(bucketKey(bucket))
	if row == nil {
		return
	}
	if b, err := parseBucket(row); err == nil {
		p.Row(entryKey(b.id, key))
	}
}
