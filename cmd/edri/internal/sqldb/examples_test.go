package sqldb

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

func TestASourceSkipsOnlyValuesThatGiveNoExample(t *testing.T) {
	g := generator{rand.New(rand.NewPCG(1, 2))}
	for range 100 {
		fast, plain := &source{zone: zone{time.UTC}}, &source{zone: zone{time.UTC}}
		for range 200 {
			text := g.pick("", fmt.Sprint(g.Int64()>>g.IntN(63)), "07.5", "-1", " x", "2026-03-01", fmt.Sprint("word", g.IntN(30)), fmt.Sprint("word", g.IntN(30)))
			value := []any{g.Int64N(9), g.Float64(), text, text, text}[g.IntN(5)]
			if value != text || fast.wants(text) {
				fast.meet(value)
			}
			plain.keep(newExample(value, plain))
		}
		if !slices.EqualFunc(fast.examples, plain.examples, func(a, b example) bool { return a.value == b.value }) {
			t.Fatalf("got %v, want %v", fast.examples, plain.examples)
		}
	}
}
