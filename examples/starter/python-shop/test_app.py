"""Each test has a temporary cluster with a virtual clock, on which days pass at once."""

import unittest

import edri
from app import InvoiceMade, Order, app, fulfil
from edri import testing

HOUR = 3600


class Orders(unittest.TestCase):
    def test_an_approved_order_is_shipped_and_gets_an_invoice(self) -> None:
        with testing.Cluster(app) as cluster:
            run = cluster.client.start(fulfil, Order("1", 70))
            cluster.sleep(47 * HOUR)
            cluster.client.signal(run, "approved", "Ann")
            self.assertEqual(cluster.result(run), "shipped, approved by Ann")
            cluster.sleep(1)  # returns when the handler is done
            invoices = [event.decode(InvoiceMade) for event in cluster.client.read("invoices")]
            self.assertEqual(invoices, [InvoiceMade("1", 70)])

    def test_an_order_that_nobody_approves_is_refunded(self) -> None:
        with testing.Cluster(app) as cluster:
            run = cluster.client.start(fulfil, Order("1", 70))
            with self.assertRaises(edri.RunFailed):
                cluster.result(run)  # lets time pass until the run ends
            types = [event.type for event in cluster.client.read("order/1")]
            self.assertEqual(types, ["order.charged", "order.refunded"])
