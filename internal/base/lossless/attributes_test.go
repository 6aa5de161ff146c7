package lossless

import (
	"encoding/json"
	"testing"
)

func TestAttributesKeepTheirDigits(t *testing.T) {
	t.Parallel()
	const text = `{"a":7,"b":1000000000000000000,"c":-1541815603606036481,"d":1152921504606846976,"e":null,"f":"x"}`
	var a Attributes
	if err := json.Unmarshal([]byte(text), &a); err != nil {
		t.Fatal(err)
	}
	if got, err := json.Marshal(a); string(got) != text || a["a"] != 7.0 || a["b"] != 1e18 {
		t.Errorf("got %#v, encoded as %s: %v", a, got, err)
	}
}
