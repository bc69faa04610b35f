"""Tasks that never end, in ways that Python itself cannot interrupt."""

import re
import time

from windrow import task

runs = 0


@task
def loop():
    while True:
        pass


@task
def catch():
    while True:
        try:
            loop()
        except BaseException:
            pass


@task
def sleeps():
    time.sleep(3600)


@task
def cleans_up():
    try:
        sleeps()
    finally:
        sleeps()


@task
def match():
    return bool(re.match(r"(a+)+$", "a" * 60 + "b"))


@task
def count():
    global runs
    runs += 1
    return runs
