package run

import "testing"

func TestACutoffIsReadAsItIsWritten(t *testing.T) {
	t.Parallel()
	for text, valid := range map[string]bool{
		"": true, "2026-05-04T14:30:00Z": true, "2026-05-04T14:30:00.000000001Z/4711": true,
		"4711": false, "2026-05-04T14:30:00Z/": false, "1970-01-01T00:00:00Z": false, "9999-01-01T00:00:00Z": false,
	} {
		var c BulkCutoff
		if err := c.UnmarshalText([]byte(text)); valid != (err == nil) || valid && c.String() != text {
			t.Errorf("%q: got %q and %v", text, c, err)
		}
	}
}
