package sample

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"testing"
)

func TestAnOrderIsJSONOfItsSize(t *testing.T) {
	for size := range 1000 {
		data := Order(size)
		if len(data) != size || size >= smallestOrder && !json.Valid(data) {
			t.Fatalf("size %d: got %d bytes: %s", size, len(data), data)
		}
	}
}

func TestOrdersCompressLikeAnApplicationsJSON(t *testing.T) {
	const total = 256 << 10
	for _, size := range []int{256, 16 << 10} {
		var packed bytes.Buffer
		w := gzip.NewWriter(&packed)
		for range total / size {
			if _, err := w.Write(Order(size)); err != nil {
				t.Fatal(err)
			}
		}
		if err := w.Close(); err != nil || packed.Len() < total/5 || packed.Len() > total/2 {
			t.Errorf("size %d: %d bytes became %d, want a fifth to a half: %v", size, total, packed.Len(), err)
		}
	}
}
