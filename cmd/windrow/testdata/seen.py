"""Functions for task show --stack and task replay."""

import random
import sys

from windrow import secret, sleep, task, variable, wait_for


class Odd:
    def __init__(self, show):
        self.show = show

    def __repr__(self):
        return self.show()


def loop():
    while True:
        pass


def pay(amount):
    return amount / wait_for("paid")


@task(secrets=["token"])
def order(waits: int, card: str):
    token, luck = secret("token"), random.random()
    cut = "x" * 292 + token + "y" * 5000
    asks, raises, exits, loops = Odd(lambda: variable("price")), Odd(lambda: 1 / 0), Odd(sys.exit), Odd(loop)
    for _ in range(waits):
        sleep("1ms")
    try:
        return pay(25)
    finally:
        price = variable("price")
        print("luck", luck, len([cut, asks, raises, exits, loops, price]))


@task(soft_timeout="10ms")
def slow():
    loop()
