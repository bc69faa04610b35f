"""Where the callbacks of Celery's canvases end up. `make celery-tests` counts their calls on a node."""

import importlib.util
import json
import unittest
import warnings
from unittest import mock

if importlib.util.find_spec("celery") is None:
    raise unittest.SkipTest("celery is not installed")

from celery import VERSION, chain, chord, group

from tests.test_celery import add, app, double, fails
from windrow.celery import _patch, _plan


def submitted(canvas, **options):
    """Returns the document that the server receives."""
    with mock.patch.object(_patch._server, "submit", return_value="01940000-0000-7000-8000-000000000000") as submit:
        canvas.apply_async(**options)
    return submit.call_args[0][1]


def errbacks(form):
    """Returns the first argument of each errback of a part."""
    return [call["args"][0]["args"][0] for call in form.get("link_error", [])]


def header():
    return [add.si(1, 1), fails.si()]


def alarm(name):
    return double.si(name)


@unittest.skipIf(VERSION < (5, 5), "older versions send these canvases step by step")
class Callbacks(unittest.TestCase):
    def setUp(self):
        self.enterContext(warnings.catch_warnings(action="ignore"))

    def test_failed_header_calls_the_errbacks_of_each_part_of_the_body(self):
        own = double.s().set(link_error=alarm("own"))
        for body, want in [
            (group(own, double.s()), ["own", "all", "all"]),
            (group(chord([add.si(2, 2)], own), double.s()), ["own", "all", "all"]),
            (chord([own], double.s()), ["all"]),
        ]:
            with self.subTest(str(body)):
                before, _ = submitted(chord(header(), body), link_error=alarm("all"))["chain"]
                self.assertEqual(errbacks(before), want)

    def test_server_calls_the_errbacks_of_a_simple_body(self):
        form = submitted(chord(header(), double.s()), link_error=alarm("all"))
        self.assertEqual(errbacks(form["chord"]["body"]), ["all"])

    def test_nested_header_leaves_shared_errbacks_to_the_outer_chord(self):
        inner = chord(header(), double.s().set(link_error=alarm("own")))
        outer = chord([add.si(2, 2), inner], double.s())
        outer.link_error(alarm("all"))
        form = submitted(outer)["chord"]
        before, body = form["header"][1]["chain"]
        self.assertEqual(
            [errbacks(part) for part in (before, body["chain"][0], form["body"])], [["own"], ["own", "all"], ["all"]]
        )

    def test_chord_as_a_nested_body_leaves_them_too(self):
        outer = chord([chord([double.s(1)], chord(header(), double.s())), double.s(1)], double.s())
        outer.link_error(alarm("all"))
        _, body = submitted(outer)["chord"]["header"][0]["chain"]
        self.assertEqual(errbacks(body["chain"][0]["chain"][0]), [])

    def test_replacement_reports_no_ids_that_its_tasks_lack(self):
        replacement = chord(header(), group(double.s(), double.s()))
        replacement.link_error(alarm("all"))
        replacement.freeze()
        before, _ = _plan.Plan(app, inside=True, replaces=True).part(replacement).form["chain"]
        self.assertEqual([call["args"][1] for call in before["link_error"]], [None, None])

    def test_callbacks_for_each_member_are_left_to_celery(self):
        for canvas in [group(header()), add.chunks([(1, 1), (2, 2)], 1), add.si(1, 1) | group(header())]:
            with self.subTest(str(canvas)), self.assertRaises(_plan.NeedsMessage):
                _patch._plan(app, canvas.set(link_error=alarm("all")), True)

    def test_results_count_the_errbacks_of_the_header(self):
        with mock.patch.object(_patch._server, "submit", return_value="01940000-0000-7000-8000-000000000000"):
            result = chord(header(), group(double.s(), double.s())).apply_async(link_error=alarm("all"))
        self.assertEqual([member.id[-2:] for member in result.results], ["05", "07"])

    def test_option_never_reaches_the_header(self):
        self.addCleanup(setattr, app.conf, "task_allow_error_cb_on_chord_header", False)
        app.conf.task_allow_error_cb_on_chord_header = True
        form = submitted(chord(header(), double.s()), link_error=alarm("all"))
        self.assertEqual([errbacks(member) for member in form["chord"]["header"]], [[], []])

    def test_options_do_not_change_the_canvas(self):
        for canvas in [
            group(header()),
            chord(header(), group(double.s(), double.s())),
            chain(add.si(1, 1), group(double.s(), double.s()), double.s()),
        ]:
            with self.subTest(str(canvas)):
                before = json.dumps(canvas)
                submitted(canvas, link=alarm("done"), link_error=alarm("all"), task_id="chosen")
                self.assertEqual(json.dumps(canvas), before)
