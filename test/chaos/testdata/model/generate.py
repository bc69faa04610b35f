"""Generates random durable functions, and runs them as ordinary Python.

Usage: generate.py SEED COUNT. It prints the module, and the expected outcome of each function, as JSON.
"""

import json
import random
import sys
import textwrap
from pathlib import Path
from types import SimpleNamespace

SIMPLE = ["c.wait()", "c.commit()"] * 4 + ["c.start(False)", "c.join()"] * 2 + ["c.start(True)", "raise Boom"]
COMPOUND = [
    ["for _ in range(2):"],
    ["if c.value % 2:", "else:"],
    ["try:", "finally:"],
    ["try:", "except Boom:"],
    ["try:", "except Exception:", "finally:"],
]


def block(depth):
    lines = []
    for _ in range(random.randint(1, 2) + depth // 2):
        lines.append(f"c.mix({random.randrange(1000)})")
        if depth and random.random() < 0.5:
            for head in random.choice(COMPOUND):
                lines += [head, block(depth - 1)]
        else:
            lines.append(random.choice(SIMPLE))
    return textwrap.indent("\n".join(lines), "    ")


def program(number):
    return f"""
def program{number}():
    c = Call({number}, revoke_at={random.choice([None, None, 1, 2, 3])})
{block(3)}
    return c.value
"""


class Cancelled(BaseException):
    pass


class RunError(Exception):
    pass


class Model:
    """Stands in for the module windrow on a machine that never fails."""

    def task(self, **_):
        def decorate(function):
            function.delay = lambda *args: self.delay(function, args)
            return function

        return decorate

    def delay(self, function, args):
        try:
            result = function(*args)
        except Exception:
            result = None

        def get():
            self.waited = True
            if result is None:
                raise RunError
            return result

        return SimpleNamespace(get=get)

    def sleep(self, _):
        self.waited = True

    def wait_for(self, _):
        self.waited = self.revoked = True
        raise Cancelled

    def insert(self, _, kind, value):
        self.effects[kind].append(value)

    def run(self, function, retries):
        self.effects = {"commit": [], "child": []}
        self.waited = self.revoked = False
        end = self.call(function, retries)
        return {"end": end, "commits": self.effects["commit"], "children": sorted(self.effects["child"])}

    def call(self, function, retries):
        try:
            result = function()
        except Cancelled:
            return "revoked"
        except Exception:
            if retries and not self.waited and not self.effects["commit"]:
                return self.call(function, retries - 1)
            return "failure Boom"  # a RunError has the type of the child's error
        return "revoked" if self.revoked else f"success {result}"


def main(seed, count):
    random.seed(seed)
    programs = [program(number) for number in range(count)]
    source = Path(__file__).with_name("prelude.py").read_text() + "".join(programs)
    model, module = Model(), {}
    sys.modules.update(windrow=model, psycopg2=SimpleNamespace())
    exec(source, module)
    module.update(insert=model.insert, time=SimpleNamespace(sleep=lambda _: None))
    cases = []
    for number, code in enumerate(programs):
        retries = random.choice([0, 2])
        cases.append({"code": code, "retries": retries, "want": model.run(module[f"program{number}"], retries)})
    json.dump({"source": source, "programs": cases}, sys.stdout)


if __name__ == "__main__":
    main(int(sys.argv[1]), int(sys.argv[2]))
