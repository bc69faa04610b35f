"""Calls the tasks from a program, as a web application does. CELERY_LOADER makes Celery use Windrow."""

import datetime
import decimal
import time
import unittest

from celery import chain, chord, group
from celery.exceptions import ChordError, TaskRevokedError, WorkerLostError
from celery.result import GroupResult
from kombu.exceptions import EncodeError
from proj import tasks
from proj.celery import app


def get(result):
    return result.get(timeout=60)


class Calls(unittest.TestCase):
    def test_results(self):
        day = datetime.datetime(2027, 1, 31, tzinfo=datetime.timezone.utc)
        for call, want in [
            (tasks.add.s(1, y=2), 3),
            (tasks.flaky.s(), 2),
            (tasks.configured.s(), {"queue": "celery"}),
            (tasks.send_mail.s("ann").set(queue="celery"), ["ann", "celery", None]),
            (tasks.moved.s({"city": "Ulm", "number": "2"}), {"city": "ULM", "number": 3}),
            (tasks.other_arguments.s(0, step=2), 4),
            (tasks.rejected.s(), "redelivered"),
            (tasks.replaced.s(4), 9),
            (
                tasks.prices.s(day),
                {"day": datetime.datetime(2027, 2, 1, tzinfo=datetime.timezone.utc), "price": decimal.Decimal("1.50")},
            ),
            (tasks.send_mail.s("ann").set(headers={"trace": "1"}), ["ann", "mail", {"trace": "1"}]),
            (chain(tasks.add.s(1, 2), tasks.add.s(3)), 6),
            (app.signature("send_email", ["ann"]), "Dear ann"),
            (chain(tasks.send_letter.s("ann"), tasks.add.s("!")), "Dear ann!"),
            (group(tasks.add.s(i, i) for i in range(3)), [0, 2, 4]),
            (chord((tasks.add.s(i, i) for i in range(3)), tasks.total.s()), 6),
        ]:
            with self.subTest(str(call)):
                self.assertEqual(get(call.delay()), want)

    def test_exceptions(self):
        with self.assertRaises(tasks.NoStock) as caught:
            get(tasks.order.delay("tea", 3))
        self.assertEqual((caught.exception.item, caught.exception.count), ("tea", 3))
        with self.assertRaisesRegex(ConnectionResetError, "the other side"):
            get(tasks.never.delay())
        with self.assertRaisesRegex(ValueError, "1 validation error for Address\nnumber\n  Input should be a valid integer"):
            get(tasks.strict.delay({"city": "Ulm", "number": "2"}))

    def test_body_of_a_failed_chord(self):
        body = chord([tasks.add.s(1, 1), tasks.order.s("tea", 3)], tasks.total.s().on_error(tasks.on_error.s())).delay()
        with self.assertRaisesRegex(ChordError, f"Dependency {body.parent[1].id} raised NoStock"):
            get(app.AsyncResult(body.id))
        self.wait("caught-ChordError", 1)

    def test_exit_fails_after_the_work_of_threads(self):
        with self.assertRaises(WorkerLostError):
            get(tasks.exits.delay("by a daemon"))
        self.wait("by a daemon", 1)

    def test_file_that_would_vanish_ends_a_chain(self):
        self.assertEqual([get(tasks.writes.delay("/tmp/a.csv")), get(tasks.writes.delay("a.csv", reads=True))], ["", "rows"])
        for options in ({}, {"origin": "an option that needs messages"}):
            last = (tasks.writes.s("a.csv").set(**options) | tasks.add.s("!")).delay()
            with self.subTest(options), self.assertRaisesRegex(Exception, "has written /app/a.csv"):
                get(app.AsyncResult(last.id))

    def test_logs_locks_and_unchanged_files_are_no_loss(self):
        self.assertEqual(get(group(tasks.writes.s("a.log"), tasks.writes.s("a.lock"), tasks.edits.s("")).delay()), ["", "", 0])
        with self.assertRaisesRegex(Exception, "has written .*tasks.py"):
            get(tasks.edits.delay("#"))

    def test_async_result_is_a_result_but_no_argument(self):
        self.assertEqual(get((tasks.hands_over.s() | tasks.hands_over.si()).delay()), [["other", None], None])
        with self.assertRaises(EncodeError):
            get((tasks.hands_over.s() | tasks.add.s([])).delay())

    def test_program_that_has_not_run_is_no_success(self):
        self.assertIsNone(get(tasks.converts.delay(False)))
        with self.assertRaisesRegex(Exception, r"tasks.py:\d+: a task cannot start programs"):
            get(tasks.converts.delay(True))

    def test_retry_with_other_options(self):
        result = tasks.other_options.delay([])
        want = [[0, "celery", None, None], [1, "celery", None, {"step": 1}], [2, "slow", 99, {"step": 1}], [3, "slow", 99, {"step": 1}]]
        self.assertEqual(get(result), [[result.id, *attempt] for attempt in want])
        with self.assertRaises(tasks.NoStock) as caught:
            get(tasks.other_options.apply_async(([], True), link_error=tasks.on_error.s()))
        self.assertEqual(caught.exception.count, 3)
        self.wait("caught-NoStock", 1)
        self.assertEqual(get(tasks.restless.apply_async(stamped_headers=["customer"], customer="7")), {"customer": "7"})
        with self.assertRaises(TaskRevokedError):
            get(tasks.late.delay("more than a checkpoint can have" * 3000))

    def test_messages_while_waiting(self):
        seen = []

        def on_message(meta):
            if meta["status"] == "PROGRESS":
                tasks.count.delay("reports", 1)
            seen.append((meta["status"], meta["result"]))

        tasks.reports.delay("reports").get(timeout=60, interval=0.05, on_message=on_message)
        self.assertIn(("PROGRESS", {"current": 1}), seen)
        self.assertEqual(seen[-1], ("SUCCESS", None))

    def collected(self, result):
        return [value for _, value in result.collect(intermediate=True, timeout=60, propagate=False)]

    def test_children_are_the_tasks_that_a_task_has_started(self):
        for call, want in [
            (tasks.add.s(1, 2), [3]),
            (tasks.starts.s([tasks.add.s(1, 2), tasks.add.s(2, 2)]), [None, 3, 4]),
            (tasks.starts.s([tasks.starts.s([tasks.add.s(1, 2)])]), [None, None, 3]),
            (tasks.starts.s([tasks.add.s(1, 2) | tasks.add.s(3)]), [None, 3, 6]),
            (tasks.starts.s([group(tasks.add.s(1, 2), tasks.add.s(2, 2))]), [None, [3, 4], 3, 4]),
            (tasks.starts.s([tasks.add.s(1, 2).set(add_to_parent=False)]), [None]),
        ]:
            with self.subTest(call):
                self.assertEqual(self.collected(app.AsyncResult(call.delay().id)), want)

    def test_many_children_are_compressed(self):
        result = tasks.starts.delay([group(tasks.add.s(n, 0) for n in range(200))])
        get(result)
        self.assertEqual(get(result.children[0]), list(range(200)))

    def test_failed_task_has_children(self):
        failure, child = self.collected(tasks.starts.delay([tasks.add.s(1, 2)], fails=True))
        self.assertEqual((type(failure), child), (tasks.NoStock, 3))

    def test_callbacks_and_next_steps_are_children(self):
        self.assertEqual(self.collected(tasks.add.apply_async((2, 2), link=tasks.add.s(16))), [4, 20])
        last = chain(tasks.add.s(1, 2), tasks.add.s(3), tasks.add.s(4)).delay()
        self.assertEqual(self.collected(last.parent.parent), [3, 6, 10])
        self.assertEqual(len(last.parent.parent.graph), 3)
        self.assertEqual(len(self.collected(tasks.order.apply_async(("tea", 1), link=tasks.add.s(1)))), 1)

    def test_chosen_ids(self):
        self.assertEqual(tasks.add.apply_async((1, 2), task_id="sum-of 1 and 2").id, "sum-of 1 and 2")
        self.assertEqual(get(app.AsyncResult("sum-of 1 and 2")), 3)
        first = tasks.add.s(1, 2)
        known = first.freeze()
        self.assertEqual((get(chain(first, tasks.add.s(3)).delay()), get(known)), (6, 3))

    def test_saved_group(self):
        result = group([tasks.add.s(1, 1), tasks.add.s(2, 2)]).delay()
        result.save()
        self.assertEqual(get(GroupResult.restore(result.id, app=app)), [2, 4])

    def test_child(self):
        self.assertEqual(get(app.AsyncResult(get(tasks.starts_another.delay()))), 42)

    def test_started_tasks_run_although_the_task_fails(self):
        with self.assertRaises(tasks.NoStock):
            get(tasks.alarms.delay("alarms", 520))
        self.wait("alarms", 520)

    def test_task_starts_itself(self):
        root = get(tasks.again.delay(20))
        self.wait(f"again-{root}", 1)

    def wait(self, key, count):
        """Waits until tasks have counted to a number."""
        end = time.monotonic() + 60
        while get(tasks.count.delay(key)) != count:
            self.assertLess(time.monotonic(), end, key)

    def test_state_outlives_a_wait(self):
        self.assertEqual(get(tasks.waits.delay()), [["PROGRESS", {"step": 1}, 0]] * 2)

    def test_revoke(self):
        result = tasks.add.apply_async((1, 2), countdown=3600)
        self.assertEqual(result.state, "PENDING")
        app.control.revoke(result.id)
        with self.assertRaises(TaskRevokedError):
            get(result)

    def test_revoke_by_stamp(self):
        result = tasks.add.apply_async((1, 2), countdown=3600, stamped_headers=["customer"], customer="7")
        app.control.revoke_by_stamped_headers({"customer": ["7", "8"]})
        with self.assertRaises(TaskRevokedError):
            get(result)


if __name__ == "__main__":
    unittest.main()
