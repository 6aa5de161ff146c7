package event

import (
	"strings"
	"testing"
)

func TestFilterWarnings(t *testing.T) {
	t.Parallel()
	for filter, want := range map[string][]string{
		`{}`: nil,
		`{"all":[{"exact":{"type":"a"}},{"prefix":{"subject":"account/"}},{"not":{"exact":{"type":"b"}}}]}`: nil,
		`{"any":[{"exact":{"type":"a"}},{"exact":{"type":"b"}}]}`:                                           nil,
		`{"exact":{"tenant":"7","tier":"1","priority":"5","partitionkey":"a","edrikind":"request"}}`:        nil,
		`{"suffix":{"subject":"*"}}`:                                  nil,
		`{"prefix":{"stream":"account/"}}`:                            {`extension "stream" have this attribute; to select streams, set stream or stream_prefix`},
		`{"not":{"any":[{"exact":{"correlation":"a"}}]}}`:             {`write "correlationid"`},
		`{"exact":{"typ":"a"}}`:                                       {`write "type"`},
		`{"exact":{"tpye":"a"}}`:                                      {`write "type"`},
		`{"exact":{"subjects":"a","source":"/a"}}`:                    {`write "subject"`},
		`{"exact":{"type":"order.*"}}`:                                {`the * in type "order.*" stands for itself alone; for every type that begins so, write {"prefix":{"type":"order."}}`},
		`{"all":[{"exact":{"type":"a"}},{"exact":{"type":"b"}}]}`:     {`no event has both type "a" and type "b"; where one is enough, write any instead of all`},
		`{"any":[{"prefix":{"stream":"a"}},{"prefix":{"kind":"b"}}]}`: {`"kind"`, `"stream"`},
	} {
		f, err := ParseFilter([]byte(filter))
		if err != nil {
			t.Fatalf("%s: %v", filter, err)
		}
		got := f.Warnings()
		if len(got) != len(want) {
			t.Errorf("%s: %q, want %q", filter, got, want)
			continue
		}
		for i := range got {
			if !strings.Contains(got[i], want[i]) {
				t.Errorf("%s: %q, want %q", filter, got[i], want[i])
			}
		}
	}
}
