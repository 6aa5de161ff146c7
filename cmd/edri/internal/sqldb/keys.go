package sqldb

import (
	"iter"
	"unicode/utf8"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/nobucket"
	"github.com/edri-io/edri/internal/base/warnings"
)

type keyRow struct {
	bucket string
	client.KeyEntry
}

func keysTable() *table[keyRow] {
	return &table[keyRow]{
		name: "keys", primaryKey: "bucket, key", size: 1e5, read: pulled(readKeys),
		bytes: func(k *keyRow) int { return len(k.Value) },
		columns: []column[keyRow]{
			{"bucket", textType, func(k *keyRow) any { return k.bucket }},
			{"key", textType, func(k *keyRow) any { return k.Key }},
			{"value", textType, (*keyRow).value},
			{"revision", integerType, func(k *keyRow) any { return int64(k.Revision) }},
			{"stamp", timeType, func(k *keyRow) any { return k.Stamp }},
			{"expires", timeType, func(k *keyRow) any { return k.Expires }},
		},
		shares: map[string]float64{"bucket =": 0.1, "key =": 1e-4, "key glob": 0.1, "value range": 1},
	}
}

func (k *keyRow) value() any {
	if utf8.Valid(k.Value) {
		return append(rawText{}, k.Value...) // an empty value is not null
	}
	return k.Value
}

func readKeys(s *statement, chosen selection) iter.Seq2[keyRow, error] {
	given := map[string]string{}
	for _, c := range chosen.conditions {
		text, ok := c.text()
		if !ok && c.column == "value" {
			return one(keyRow{}, s.mistake("value", "a key's value is text, in which 9 is greater than 10", "write cast(value as numeric)"))
		}
		if ok && utf8.ValidString(text) {
			given[c.column+" "+c.operator] = text
		}
	}
	buckets := s.db.client.Buckets(s.ctx, "", client.KeyReadOptions{})
	if name, ok := given["bucket ="]; ok {
		buckets = one(client.BucketInfo{Name: name}, nil)
	}
	return func(yield func(keyRow, error) bool) {
		for info, err := range buckets {
			if err != nil {
				yield(keyRow{}, err)
				return
			}
			bucket := s.db.client.Bucket(info.Name)
			keys := bucket.List(s.ctx, given["key glob"], client.KeyReadOptions{})
			key, hasKey := given["key ="]
			if hasKey {
				keys = one(bucket.Get(s.ctx, key, client.KeyReadOptions{}))
			}
			begun := false
			for entry, err := range keys {
				if !begun && namesNothing(err) {
					if nobucket.Is(err) {
						s.warn(warnings.SQLUnknownName, "no bucket has the name %q", info.Name)
					}
					break
				}
				begun = true
				if !yield(keyRow{info.Name, entry}, err) {
					return
				}
			}
		}
	}
}

// namesNothing reports whether an error says that a bucket or key does not exist, or cannot exist.
func namesNothing(err error) bool {
	code := event.CodeOf(err)
	return code == event.CodeNotFound || code == event.CodeInvalid || code == event.CodeTooLarge
}

func one[T any](value T, err error) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) { yield(value, err) }
}
