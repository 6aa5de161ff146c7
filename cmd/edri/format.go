package main

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/edri-io/edri/internal/ui/explain"
)

// Short names for what nearly every command uses.
var (
	printable     = explain.Printable
	preview       = explain.Preview
	shellWord     = explain.ShellWord
	formatTime    = explain.Time
	runName       = explain.RunName
	unlessNone    = explain.UnlessNone
	shortDuration = explain.ShortDuration
)

func timeOrNil(t time.Time) *time.Time {
	if t.IsZero() {
		return nil
	}
	return &t
}

// texts returns the text of each element of a list.
func texts[T fmt.Stringer](list []T) []string {
	var all []string
	for _, x := range list {
		all = append(all, x.String())
	}
	return all
}

func mebibytes(n int64) string { return fmt.Sprintf("%.1f MiB", float64(n)/(1<<20)) }

func sortedKeys[K cmp.Ordered, V any](m map[K]V) []K { return slices.Sorted(maps.Keys(m)) }
