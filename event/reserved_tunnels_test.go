package event

import "testing"

func TestOnlyNumberedStreamsOfTunnelsAreReserved(t *testing.T) {
	t.Parallel()
	for rest, reserved := range map[string]bool{"": true, "7/in": true, "10": true, "0": false, "mine": false, "-1": false} {
		stream := TunnelStreamPrefix + rest
		if err := CheckUnreserved(stream, ""); (err != nil) != reserved {
			t.Errorf("%s: %v, want reserved %t", stream, err, reserved)
		}
		if err := checkDeadLetterStream(stream); err != nil {
			t.Errorf("a stored subscription with the dead-letter stream %s: %v", stream, err)
		}
	}
}
