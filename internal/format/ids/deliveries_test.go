package ids_test

import (
	"fmt"
	"testing"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
)

func TestTheRecipesOfDeliveriesAndFiresNeverChange(t *testing.T) {
	cluster, key, epoch := event.Epoch{1}, ids.Hash{2}, event.Epoch{3}
	e := ids.Event{Source: []byte("/s"), ID: []byte("i"), Content: [8]byte{4}, Time: "t", Stream: "s", From: epoch}
	for want, got := range map[string]any{
		"bfcba7f398beec5975487a024bb111ed": ids.Subscription(cluster, []byte("s"), key),
		"33887e7c1765807d3b9906e6cec6e875": ids.Generation(cluster, 7),
		"0400c109852fd8c4aa0e8909887eb48d": ids.Delivery(cluster, key, &e),
		"48a88b020b30877ea2bfaecad17be705": ids.DeliveryAt(cluster, key, epoch, 7),
		"4852be136b83a8f603d6009c1e2eb96b": ids.DeliveryOfCall(cluster, key, ids.Hash{5}),
		"4759779836073643328":              ids.Counted(cluster, key, epoch),
		"1385a1ba8e5ea439a47f6a8e028200a5": ids.Fire(cluster, []byte("s"), 7, key),
		"5713588271177397930":              ids.FireEvent(cluster, key, []byte("s"), e.Content),
	} {
		if fmt.Sprint(got) != want {
			t.Errorf("got %v, want %s", got, want)
		}
	}
}
