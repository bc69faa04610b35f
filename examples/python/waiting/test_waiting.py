import unittest

from waiting import expense, subscription, trip

from windrow import testing


def calls(outcome, name):
    return [run["args"][0].partition("-")[0] for run in outcome.runs if run["task"] == f".{name}"]


class Waiting(unittest.TestCase):
    def test_paid_trip(self):
        outcome = testing.Node(signals=[("1h", "paid", True)]).run(trip, ["train", "hotel"])
        self.assertEqual((len(outcome.result), calls(outcome, "cancel")), (2, []))

    def test_trip_is_undone(self):
        for error, outcome in {
            "fatal": testing.run(trip, ["train", "hotel", "rocket"]),
            "TimeoutError": testing.run(trip, ["train", "hotel"]),
            "revoked": testing.Node(revoke_after="1h").run(trip, ["train", "hotel"]),
        }.items():
            self.assertEqual((outcome.error.type, calls(outcome, "cancel")[-2:]), (error, ["hotel", "train"]))

    def test_subscription(self):
        self.assertEqual(testing.Node(signals=[("100d", "quit", True)]).run(subscription, "ann", 900).result, 2700)

    def test_second_approver(self):
        decision = {"approved": True, "by": "bob"}
        outcome = testing.Node(signals=[("80h", "decision", decision)]).run(expense, "a chair", ["ann", "bob"])
        self.assertEqual((outcome.result, calls(outcome, "notify")), (decision, ["ann", "ann", "ann", "bob"]))
