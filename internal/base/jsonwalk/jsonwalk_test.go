package jsonwalk_test

import (
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/base/jsonwalk"
)

func TestDepthCountsOnlyBracketsOutsideStrings(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]int{
		`7`: 0, `"[[\"{"`: 0, `[]`: 1, `{"a":[1,{"b":"]"}],"a":{}}`: 3, "[[\"\xff\"]]": 2,
		strings.Repeat("[", 20_000) + strings.Repeat("]", 20_000): 10_000,
	} {
		if got := jsonwalk.Depth([]byte(text)); got != want {
			t.Errorf("%.40s: depth %d, want %d", text, got, want)
		}
	}
}

func TestLongestListCountsOneDepth(t *testing.T) {
	t.Parallel()
	const text = `[[1,2],"a,b",[[1,2,3,4,5],{},3],{"a":1,"b":2,"c":3,"d":4}]`
	for depth, want := range map[int]int{1: 4, 2: 3, 3: 5, 4: 0} {
		if got := jsonwalk.LongestList([]byte(text), depth); got != want {
			t.Errorf("depth %d: %d items, want %d", depth, got, want)
		}
	}
}
