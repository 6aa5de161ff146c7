from harness import Case, control

import edri


class Consume(Case):
    def test_failures_are_retried_and_effects_committed_once(self):
        seen = []

        def handle(d):
            seen.append(d)
            if d.attempt == 1:
                raise KeyError("a bug")
            if d.attempt == 2:
                raise edri.Retry("busy \ud800", 0.01)
            yield edri.Append(self.name + "/out", edri.Event("done", d.attempt))
            yield edri.Put(self.name, d.attempt, expected=1 if d.attempt == 3 else 0)
            if d.event.data == "bad":
                raise edri.Reject("no amount")

        self.consume(handle, self.faulty("Commit", "pass,pass,pass,pass,lose"), ack_wait=3600)
        self.client.append(self.name, self.event({"a": 1}, attributes={"correlationid": "c"}))
        [cause], [effect] = self.first(1, self.name), self.first(1, self.name + "/out")
        self.assertEqual([(d.event, d.effect_id) for d in seen], [(cause, seen[0].effect_id)] * 4)
        self.assertEqual((effect.data, self.client.get(self.name).value), (4, 4))
        self.assertEqual((effect.attributes["correlationid"], effect.attributes["causationid"]), ("c", cause.id))

        self.client.append(self.name, self.event("bad"))
        self.assertIn("no amount", str(self.first(1, "dead/" + self.name)[0].data))
        self.assertEqual((len(seen), list(self.client.read(self.name + "/out"))), (7, [effect]))

    def test_a_lease_is_renewed_until_the_timeout(self):
        def handle(d):
            return [edri.Append(self.name + "/out", edri.Event("done", d.lost.wait(60)))]

        # The plan is used up only by a renewal that is repeated.
        self.consume(handle, self.faulty("Extend", "lose,pass"), ack_wait=1, timeout=1.5)
        self.client.append(self.name, self.event())
        self.assertIs(self.first(1, self.name + "/out")[0].data, True)

    def test_a_handler_learns_of_a_lost_lease(self):
        def handle(d):
            if d.attempt == 1:
                self.client.append(self.name + "/out", edri.Event("done", d.lost.wait(60)))
            else:
                control("/faults")  # ends the outage

        self.consume(handle, self.faulty("Extend", "outage"), ack_wait=1, timeout=3600, concurrency=2)
        self.client.append(self.name, self.event())
        self.assertIs(self.first(1, self.name + "/out")[0].data, True)

    def test_a_missing_subscription_ends_the_consumer(self):
        with self.fails("not_found"):
            self.client.consume(self.name, print, concurrency=2)


class Requests(Case):
    def test_answers_and_problems(self):
        def handle(d):
            if d.event.data < 0:
                raise edri.Problem(422, "negative", "use 0 or more")
            return [edri.Respond(2 * d.event.data)]

        self.consume(handle)
        response = self.faulty("Call", "lose").call(self.event(21))
        self.assertEqual((response.type, response.data), (self.name + ".response", 42))
        self.assertEqual(len(list(self.client.read(types=self.name))), 1)
        with self.assertRaisesRegex(edri.Problem, "422 negative: use 0 or more"):
            self.client.call(self.event(-1))
        with self.assertRaises(edri.OutcomeUnknown):
            self.faulty("Call", "lose,deny").call(self.event(1))

    def test_nobody_answers(self):
        with self.fails("no_responder"):
            self.client.call(self.event())
        self.client.subscribe(self.name, types=self.name)
        with self.assertRaises(TimeoutError):
            self.client.call(self.event(), timeout=0.01)
