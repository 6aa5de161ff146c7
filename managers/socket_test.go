package managers

import "testing"

func TestTheHostGivesAnSDKsEventsTheKeyOfTheSingleRequest(t *testing.T) {
	const rest = `/0","textData":"{\"id\":\"call/0\"}"}}},{"startRun":{"id":"s/call/1","cause":"call/1"}}]`
	got := withEventKey([]byte(`[{"append":{"event":{"id":"call`+rest), &Delivery{EffectKey: "call", EventKey: "own"})
	if want := `[{"append":{"event":{"id":"own` + rest; string(got) != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
