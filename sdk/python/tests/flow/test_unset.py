"""The unset fields of a Pydantic model stay unset, unless a run has older rules or its history has them."""

import unittest
from dataclasses import dataclass
from typing import Optional, Union

import edri
from edri import flow
from edri._internal.operations.idempotency import digest
from playing import CURRENT_RULES, Player, cluster_with_rules
from pydantic import BaseModel, Field


class Rename(BaseModel):
    name: str


class Patch(BaseModel):
    name: Optional[str] = None  # noqa: FA100 (Pydantic evaluates it)
    plan: Optional[str] = Field(None, alias="planId")  # noqa: FA100


class Patches(BaseModel):
    by_user: dict[str, list[Patch]]
    tags: set[str] = {"b", "a"}


@dataclass
class Batch:
    patches: Patches


def names(patch):
    return sorted(patch.model_fields_set)


def run_with(rules):
    app = edri.App()

    @app.step()
    def echo(batch: Batch) -> Batch:
        edri.attempt().commit(edri.Put("stored", Patch(name="a")))
        return batch

    @app.step()
    def choose(change: Union[Patch, Rename]) -> str:  # noqa: FA100
        return type(change).__name__

    @app.workflow()
    async def child(patch: Patch) -> Patch:
        if patch.name == "first":
            raise flow.ContinueAsNew(patch.model_copy(update={"name": "second"}))
        return patch

    @app.workflow()
    async def parent():
        batch = await echo(Batch(Patches(by_user={"u": [Patch(name="a"), Patch(planId=None)]})))
        patches = [*batch.patches.by_user["u"], await flow.child(child, Patch(name="first"))]
        return [[names(patch) for patch in patches], names(batch.patches), await choose(Rename(name="a"))]

    with cluster_with_rules(app, rules) as cluster:
        return [*cluster.result(cluster.client.start(parent)), cluster.client.get("stored").value]


class Unset(unittest.TestCase):
    def test_models_keep_their_unset_fields_inside_a_run(self):
        unchanged = [["by_user", "tags"], "Rename"]
        self.assertEqual(run_with(CURRENT_RULES), [[["name"], ["plan"], ["name"]], *unchanged, {"name": "a"}])
        self.assertEqual(run_with(5), [[["name", "plan"]] * 3, *unchanged, {"name": "a", "planId": None}])

    def test_models_keep_their_unset_fields_in_events_requests_and_keys(self) -> None:
        app = edri.App()

        @app.handler("echo", types="patch")
        def echo(patch: Patch) -> list[Patch]:
            return [patch]

        with cluster_with_rules(app, CURRENT_RULES) as cluster:
            client = cluster.client
            for patch, sent in (Patch(name="a"), {"name": "a"}), (Patch(planId=None), {"planId": None}):
                client.append("patches", edri.Event("patched", patch))
                client.put("patch", patch)
                self.assertEqual(list(client.read("patches"))[-1].data, sent)
                self.assertEqual(client.get("patch").value, sent)
                self.assertEqual(client.call(edri.Event("patch", patch)).data, [sent])

    def test_models_keep_their_unset_fields_when_workflow_code_sends_them(self) -> None:
        app = edri.App()

        @app.handler("names", types="patch")
        def handle(patch: Patch) -> list[str]:
            return names(patch)

        @app.workflow()
        async def code() -> list[list[str]]:
            patch = Patch(name="a")
            flow.on_query("patch", lambda: patch)
            flow.on_update("patch", lambda: patch)
            await flow.signal("r", "patch", patch)
            await flow.emit_at(flow.now(), "patches", edri.Event("patched", patch))
            got = [names(await flow.receive("patch", Patch)), await flow.request("patch", patch)]
            await flow.receive("end")
            await flow.sleep(60)  # the event is due
            return got

        with cluster_with_rules(app, CURRENT_RULES) as cluster:
            run = cluster.client.start(code, id="r")
            self.assertEqual(cluster.client.update(run, "patch"), {"name": "a"})
            self.assertEqual(cluster.client.query(run, "patch"), {"name": "a"})
            cluster.client.signal(run, "end")
            self.assertEqual(cluster.result(run), [["name"], ["name"]])
            self.assertEqual([event.data for event in cluster.client.read("patches")], [{"name": "a"}])
            self.assertEqual(cluster.client.query(run, "patch"), {"name": "a"})  # replays the ended run

    def test_a_history_without_the_mark_and_a_held_level_get_all_fields(self) -> None:
        async def code() -> None:
            await flow.signal("r", "patch", Patch(name="a"))

        whole, marked = [{"name": "a", "planId": None}], [None, {"name": "a"}]
        for start, turn, values in (
            ({"feature": 8}, {}, marked),
            ({"feature": 7}, {}, whole),
            ({"feature": 8}, {"replay": True}, whole),
            ({}, {"replay": True, "marks": {"edri.unset": 1}}, marked),
        ):
            player = Player(code)
            self.addCleanup(player.close)
            commands = player.turn(start=player.begin(rules=CURRENT_RULES, **start), **turn)
            self.assertEqual([command.get("value") for command in commands], values)

    def test_models_keep_their_unset_fields_on_their_way_to_a_run(self):
        app = edri.App()

        @app.step()
        def relay() -> None:
            edri.attempt().commit(edri.Signal("r", "patch", Patch(name="from a step")))

        @app.workflow()
        async def code(patch: Patch):
            def answer(patch: Patch):
                return names(patch)

            flow.on_update("patch", answer)
            flow.on_query("patch", answer)
            await relay()
            return [names(patch)] + [names(await flow.receive("patch", Patch)) for _ in range(3)]

        patch = Patch(name="a")
        with cluster_with_rules(app, CURRENT_RULES) as cluster:
            run = cluster.client.start(code, patch, id="r", signal=("patch", patch))
            self.assertEqual(cluster.client.update(run, "patch", patch), ["name"])
            self.assertEqual(cluster.client.query(run, "patch", patch), ["name"])
            cluster.client.signal(run, "patch", patch)
            self.assertEqual(cluster.result(run), [["name"]] * 4)

    def test_models_have_all_fields_in_the_digest_of_an_idempotency_key(self):
        digests = [digest([edri.Start("w", input)], "/s") for input in (Patch(name="a"), {"name": "a", "planId": None})]
        self.assertEqual(*digests)
