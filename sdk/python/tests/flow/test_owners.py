"""The erasure of an owner, in a test cluster. EDRI_BINARY names the command edri."""

import unittest

import edri
from edri import flow, testing

app = edri.App()


@app.workflow()
async def idle() -> None:
    await flow.sleep(3600)


class Owners(unittest.TestCase):
    def test_an_owner_is_shown_and_erased(self) -> None:
        with testing.Cluster(app) as cluster:
            client = cluster.client
            for owner in "customer/c-3", "customer/c-30":
                client.append(owner + "/orders", edri.Event("placed"))
                client.put(owner + "/address", "here")
                client.put_blob(b"abc", name=owner)
            client.put("legacy-3", "there")
            client.start(idle, id="customer/c-3/idle")

            counts = client.show_owner("customer/c-3", keys=["default/legacy-3"]).counts
            self.assertEqual((counts.events, counts.keys, counts.open_runs, counts.blob_bytes), (1, 2, 1, 3))
            with self.assertRaisesRegex(edri.Error, "check_failed"):
                client.erase_owner("customer/c-3")
            receipt = client.erase_owner("customer/c-3", keys=["default/legacy-3"], open_runs="terminate")

            self.assertEqual((receipt.phase, receipt.counts.blobs), ("done", 1))
            self.assertIn("backups", [place.kind for place in receipt.unreached])
            self.assertGreaterEqual(receipt.finished, receipt.started)
            self.assertEqual(client.wait_erased("customer/c-3"), receipt)
            self.assertEqual([entry.key for entry in client.entries()], ["customer/c-30/address"])
            self.assertEqual(client.show_owner("customer/c-3").counts.blobs, 0)
            self.assertNotEqual(client.erase_owner("customer/c-30", wait=False).phase, "done")
            self.assertEqual(client.wait_erased("customer/c-30").counts.events, 1)
