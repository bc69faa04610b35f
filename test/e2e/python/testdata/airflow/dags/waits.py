"""Triggers need a module that can be imported by its name."""

import asyncio
import time

from airflow.triggers.base import BaseTrigger, TriggerEvent


class Counts(BaseTrigger):
    def serialize(self):
        return "waits.Counts", {}

    async def run(self):
        started = time.time()
        await asyncio.sleep(1)
        yield TriggerEvent(time.time() - started > 0.9)
