"""Names, rates, values and exceptions on their way through a server, with generated inputs."""

import importlib.util
import json
import random
import re
import unittest

if importlib.util.find_spec("celery") is None:
    raise unittest.SkipTest("celery is not installed")

from celery.utils.time import rate
from kombu import serialization

from tests.test_celery import app
from windrow import _duration
from windrow.celery import _backend, _failure, _manifest, _message, _names, _values

PIECES = [*"aZ09_-.:/ {}%\n\x00\\\"ü任😀", "\ud800", "--", "--0123456789ab", "default", "celery", "x" * 130, "__celery__"]


def text(rng):
    return "".join(rng.choices(PIECES, k=rng.randrange(1, 5)))


def value(rng, depth=3):
    kind = rng.randrange(6 if depth else 4)
    if kind == 4:
        return [value(rng, depth - 1) for _ in range(rng.randrange(4))]
    if kind == 5:
        return {rng.choice([text(rng), "__celery__", "content_type"]): value(rng, depth - 1) for _ in range(rng.randrange(3))}
    numbers = [float("nan"), float("-inf"), -0.0, 1.0, 1e300, 2**70, rng.random()]
    return [text(rng), rng.choice(numbers), rng.choice([None, True, 1, b"\xff"]), text(rng) * rng.choice([1, 1, 300])][kind]


def through_server(document):
    return json.loads(json.dumps(document, allow_nan=False))


class Translations(unittest.TestCase):
    def setUp(self):
        self.rng = random.Random(36)

    def test_names_are_valid_and_stay_different(self):
        valid = r"[A-Za-z0-9_][A-Za-z0-9_.:-]{0,127}"
        for translate, pattern in [
            (_names.task, r"[A-Za-z_][A-Za-z0-9_.-]{0,254}"),
            (_names.schedule, valid),
            (lambda name: _names.queue(name, "celery"), valid),
            (_names.id, r"[ -.0-~]{1,128}"),
        ]:
            names = {text(self.rng) for _ in range(2000)}
            names |= set(map(translate, names))  # a project can choose the translation of another name
            translated = set(map(translate, names))
            self.assertEqual(len(translated), len(names))
            self.assertEqual([name for name in translated if not re.fullmatch(pattern, name)], [])
            self.assertEqual(translate("shop.tasks.send_mail"), "shop.tasks.send_mail")

    def test_rates_keep_their_value(self):
        for _ in range(1000):
            number = round(self.rng.uniform(0.001, 10) * 10 ** self.rng.randrange(4), self.rng.randrange(3, 6))
            limit = self.rng.choice([number, f"{number}", f"{number}/s", f"{number}/m", f"{number}/h", f"{int(number) + 1}/m"])
            count, _, period = _manifest._rate(limit).partition("/")
            seconds = _duration.seconds(period if period[0].isdigit() else "1" + period)
            self.assertAlmostEqual(int(count) / seconds / rate(limit), 1, places=6, msg=limit)
        self.assertEqual([_manifest._rate(limit) for limit in (None, 0, "0/s", "0.5/s")], [None, None, None, "30/m"])

    def test_values_arrive_as_through_a_broker(self):
        for _ in range(1000):
            sent, serializer = value(self.rng), self.rng.choice(["json", "json", "pickle"])
            content_type, encoding, payload = serialization.dumps(sent, serializer)
            want = serialization.loads(payload, content_type, encoding, force=True)
            packed = through_server(_values.pack(sent, serializer))
            self.assertEqual(repr(_values.unpack(packed, [serializer])), repr(want))
            self.assertEqual(repr(_values.unpack([[packed], 1], [serializer])), repr([[want], 1]))  # as the argument of a next step

    def test_only_accepted_serializers_are_read(self):
        with self.assertRaises(serialization.ContentDisallowed):
            _values.unpack(_values.pack(1, "pickle"), ["json"])

    def test_exceptions_fit_into_an_error_or_say_that_they_do_not(self):
        backend = _backend.Backend(app=app)
        for _ in range(500):
            error = self.rng.choice([KeyError, OSError, self.failureException])(*(value(self.rng, 1) for _ in range(self.rng.randrange(3))))
            want = backend.decode(backend.encode(backend.prepare_exception(error)))
            packed = _values.pack(backend.prepare_exception(error), "json")
            failure, fits = _failure.describe(error, packed, self.rng.choice([text(self.rng), _failure._EXCEPTION]) * self.rng.choice([0, 1, 3000]))
            sent = json.dumps(failure, ensure_ascii=False).encode("utf-8", "replace")
            self.assertLess(len(sent), 4000)
            restored, _, is_exact = _failure.restore(json.loads(sent), ["json"])
            self.assertEqual(is_exact, fits)
            if fits:
                self.assertEqual(repr(restored), repr(want))

    def test_topics(self):
        for pattern, key, want in [("a.#", "a", True), ("a.#", "a.b.c", True), ("a.*", "a.b.c", False), ("*.b", "a.b", True), ("#", "a", True)]:
            self.assertEqual(_message._matches(pattern, key, topic=True), want, (pattern, key))
