"""A subscription's lost events, with both versions of the defaults."""

import edri
from edri._internal.connection.io import finish
from versions import Case


class Losses(Case):
    def on_loss(self) -> object:
        return self.stored("Subscriptions/Get", name=self.name)["config"].get("onLoss")

    def test_a_declared_subscription_asks_for_an_alarm(self) -> None:
        self.old.subscribe(self.name, stream=self.name)
        self.assertIsNone(self.on_loss())
        self.new.subscribe(self.name, stream=self.name)
        self.assertEqual(self.on_loss(), "alarm")
        self.new.subscribe(self.name, stream=self.name, on_loss="allow")
        for client in self.old, self.new:
            client.subscribe(self.name, stream=self.name)
            self.assertEqual(self.on_loss(), "allow")

    def test_a_wait_lists_lost_events(self) -> None:
        self.new.subscribe(self.name, stream=self.name)
        position = self.new.append(self.name, edri.Event("placed")).position
        finish(self.old._transport.call("Cluster/PurgeStream", {"stream": self.name, "before": 2}))
        for client in self.old, self.new:
            self.assertEqual(client.wait_handled(self.name, position), [position])

    def test_only_a_declared_wait_lists_earlier_losses(self) -> None:
        self.new.subscribe(self.name, stream=self.name)
        lost = self.new.append(self.name, edri.Event("placed")).position
        finish(self.old._transport.call("Cluster/PurgeStream", {"stream": self.name, "before": 2}))
        later = self.new.append(self.name + "/other", edri.Event("placed")).position
        for position in 0, later:
            self.assertEqual(self.old.wait_handled(self.name, position), [])
            self.assertEqual(self.new.wait_handled(self.name, position), [lost])
