package wire_test

import (
	"testing"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
)

func refusalOf[M any](text string) error {
	var frame wire.Frame[M]
	if err := (wire.JSON{}).Unmarshal([]byte(text), &frame); err != nil {
		return err
	}
	return frame.Err
}

func TestAnEmptyListInJSONDoesNotSelectAll(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		decode  func(string) error
		text    string
		refused bool
	}{
		{refusalOf[edriv1.Dismiss], `{"subscription":"s","positions":[]}`, true},
		{refusalOf[edriv1.Dismiss], `{"subscription":"s","positions":null}`, true},
		{refusalOf[edriv1.Dismiss], `{"subscription":"s"}`, false},
		{refusalOf[edriv1.Redrive], `{"subscription":"s","positions":[]}`, true},
		{refusalOf[edriv1.Redrive], `{"subscription":"s","positions":[2]}`, false},
		{refusalOf[edriv1.DismissLosses], `{"name":"s","numbers":[]}`, true},
		{refusalOf[edriv1.Commit], `{"ops":[{"redrive":{"subscription":"s"}},{"dismiss":{"positions":[]}}]}`, true},
		{refusalOf[edriv1.Commit], `{"ops":[{"redrive":{"subscription":"s"}},{"dismiss":{"positions":[2]}}]}`, false},
	} {
		if err := c.decode(c.text); (err != nil) != c.refused {
			t.Errorf("%s: got %v, want a refusal: %t", c.text, err, c.refused)
		}
	}
}
