"""Reads that lack deleted events."""

from harness import Case


class Missing(Case):
    def test_a_read_of_a_purged_stream_warns(self) -> None:
        with self.assertLogs("edri") as logs:
            self.assertEqual(list(self.client.read("purged")), [])
        self.assertRegex("".join(logs.output), "purged: events are missing.* revision 2")
