# /// script
# dependencies = ["psycopg2"]
# ///
"""The beginning of the generated module. It runs unchanged in Windrow and in ordinary Python."""

import time

import psycopg2

from windrow import sleep, task, wait_for

# Random kills can hit the same step several times in a row.
OPTIONS = {"connections": ["db"], "max_deliveries": 100}


class Boom(Exception):
    pass


def insert(program, kind, value):
    db = psycopg2.connect(host="db")
    db.cursor().execute("INSERT INTO effects (program, kind, value) VALUES (%s, %s, %s)", (program, kind, value))
    db.commit()
    db.close()


@task(**OPTIONS)
def child(program, value, fails):
    insert(program, "child", value)
    if fails:
        raise Boom
    return value + 1


@task(**OPTIONS)
def run(number):
    return globals()[f"program{number}"]()


class Call:
    """The variables of one call. Its value is a hash of the path that the call has taken."""

    def __init__(self, program, revoke_at):
        self.program = program
        self.revoke_at = revoke_at
        self.waits = 0
        self.value = 1
        self.children = []

    def mix(self, number):
        self.value = (self.value * 31 + number) % 1_000_003
        time.sleep(0.002)  # leaves time for a kill

    def wait(self):
        self.waits += 1
        if self.waits == self.revoke_at:
            wait_for("revoke")  # the test revokes each task that waits for this signal
        else:
            sleep(0)

    def commit(self):
        insert(self.program, "commit", self.value)

    def start(self, fails):
        self.children.append(child.delay(self.program, self.value, fails))

    def join(self):
        if self.children:
            self.mix(self.children.pop().get())
