"""A subscription's lost events."""

import edri
from edri._internal.connection.io import finish
from on_node import Case


class Losses(Case):
    def on_loss(self) -> object:
        return self.stored("Subscriptions/Get", name=self.name)["config"].get("onLoss")

    def test_a_subscription_asks_for_an_alarm(self) -> None:
        self.client.subscribe(self.name, stream=self.name)
        self.assertEqual(self.on_loss(), "alarm")
        self.client.subscribe(self.name, stream=self.name, on_loss="allow")
        self.client.subscribe(self.name, stream=self.name)
        self.assertEqual(self.on_loss(), "allow")

    def test_a_wait_lists_lost_events(self) -> None:
        self.client.subscribe(self.name, stream=self.name)
        position = self.client.append(self.name, edri.Event("placed")).position
        finish(self.client._transport.call("Cluster/PurgeStream", {"stream": self.name, "before": 2}))
        self.assertEqual(self.client.wait_handled(self.name, position), [position])

    def test_a_wait_lists_earlier_losses(self) -> None:
        self.client.subscribe(self.name, stream=self.name)
        lost = self.client.append(self.name, edri.Event("placed")).position
        finish(self.client._transport.call("Cluster/PurgeStream", {"stream": self.name, "before": 2}))
        later = self.client.append(self.name + "/other", edri.Event("placed")).position
        for position in 0, later:
            self.assertEqual(self.client.wait_handled(self.name, position), [lost])
