package ids

import (
	"encoding/json"
	"os"
	"testing"
)

// The SDKs compute the digests of large inputs themselves, and test their code with this file.
func TestTheDigestsForSDKsAreRight(t *testing.T) {
	data, err := os.ReadFile("../../../sdk/conformance/digests.json")
	if err != nil {
		t.Fatal(err)
	}
	var vectors []struct {
		Name, Input, Hash string
		Sum               uint32
		Bytes             int
	}
	if err := json.Unmarshal(data, &vectors); err != nil || len(vectors) == 0 {
		t.Fatalf("%d vectors, %v", len(vectors), err)
	}
	for _, want := range vectors {
		input, err := json.Marshal(json.RawMessage(want.Input)) // as the host does
		hash, sum := CallDigest("step", want.Name, input)
		if err != nil || hash.String() != want.Hash || sum != want.Sum || len(input) != want.Bytes {
			t.Errorf("got %s, %d, %d bytes, %v; want %+v", hash, sum, len(input), err, want)
		}
	}
}
