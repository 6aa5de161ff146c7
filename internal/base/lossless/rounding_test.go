package lossless

import (
	"encoding/json"
	"log/slog"
	"strings"
	"testing"
)

type cyclicText struct{ Next *cyclicText }

func (c *cyclicText) UnmarshalText([]byte) error {
	c.Next = c
	return nil
}

func TestAnIntegerThatDecodingRoundsIsWarnedOfOnce(t *testing.T) {
	var logged strings.Builder
	defer slog.SetDefault(slog.Default())
	slog.SetDefault(slog.New(slog.NewTextHandler(&logged, nil)))
	const large = `{"ids":[null,-1234567890123456789]}`
	for _, c := range []struct {
		data string
		into any
		want int
	}{
		{large, new(map[string]any), 1},
		{large, new(struct{ IDs []any }), 1},
		{large, new(struct{ IDs []int64 }), 0},
		{large, new(json.RawMessage), 0},
		{`9007199254740993`, new(any), 1},
		{`[9007199254740991,"1234567890123456789"]`, new(any), 0},
		{`"1234567890123456789"`, new(cyclicText), 0},
		{`1e30`, new(any), 0},
	} {
		slog.SetDefault(slog.New(slog.Default().Handler())) // a new logger gets each warning again
		logged.Reset()
		for range 2 {
			if err := Unmarshal([]byte(c.data), c.into); err != nil {
				t.Fatal(err)
			}
		}
		if got := strings.Count(logged.String(), "is rounded"); got != c.want {
			t.Errorf("%s into %T: got %d warnings, want %d", c.data, c.into, got, c.want)
		}
	}
}
