"""Values that outlive a task."""

import unittest
from unittest import mock

from windrow import Fatal, defer, sleep, state, task, testing
from windrow._tasks import _host


@task
def sync(fail: bool = False) -> int:
    cursor = state.get("cursor", 0)
    state["cursor"] = cursor + 10
    state.add("rows", 10)
    state.add("rows", 5)
    state.shared["last"] = ["sync", None]
    assert state["cursor"] == cursor + 10 and "rows" in state
    del state["old"]
    assert "old" not in state
    if fail:
        raise Fatal("broken")
    return cursor


@task
def early() -> None:
    state.add("started")
    state.commit()
    state["ended"] = True
    raise Fatal("broken")


@task
def waits() -> None:
    state.add("counted")
    sleep("1h")


@task
def defers() -> None:
    if state.get("deferred", 0) < 2:
        state.add("deferred")
        defer(after="1m")


class StateTest(unittest.TestCase):
    def test_state_changesWithTheResult(self):
        node = testing.Node(state={"old": 1})
        self.assertEqual(node.run(sync, fail=True).state, {"old": 1})
        self.assertEqual(node.run(sync).result, 0)
        outcome = node.run(sync)
        self.assertEqual(outcome.result, 10)
        self.assertEqual(outcome.state, {"cursor": 20, "rows": 30})
        self.assertEqual(outcome.shared_state, {"last": ["sync", None]})

    def test_commit_staysAfterAFailure(self):
        self.assertEqual(testing.run(early).state, {"started": 1})

    def test_wait_changesNothingTwice(self):
        self.assertEqual(testing.run(waits).state, {"counted": 1})
        self.assertEqual(testing.run(defers).state, {"deferred": 2})

    def test_errors(self):
        with mock.patch.object(_host, "call", _host._outside):
            with self.assertRaises(KeyError):
                state["missing"]
            with self.assertRaises(TypeError):
                state.add("sum", 0.5)


if __name__ == "__main__":
    unittest.main()
