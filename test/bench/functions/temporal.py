"""Waits for empty activities in Temporal's development server, one after the other. `make bench-functions` runs it beside Windrow.

It needs the package temporalio, and the program temporal in the PATH.
"""

import asyncio
import shutil
import time
from datetime import timedelta

from temporalio import activity, workflow
from temporalio.testing import WorkflowEnvironment
from temporalio.worker import UnsandboxedWorkflowRunner, Worker

STEPS = 1000


@activity.defn
async def empty() -> None:
    pass


@workflow.defn
class Loop:
    @workflow.run
    async def run(self) -> None:
        for _ in range(STEPS):
            await workflow.execute_activity(empty, start_to_close_timeout=timedelta(minutes=1))


async def main() -> None:
    async with await WorkflowEnvironment.start_local(
        dev_server_existing_path=shutil.which("temporal") or "temporal"
    ) as server:
        async with Worker(
            server.client,
            task_queue="q",
            workflows=[Loop],
            activities=[empty],
            workflow_runner=UnsandboxedWorkflowRunner(),
        ):
            began = time.monotonic()
            await server.client.execute_workflow(Loop.run, id="loop", task_queue="q")
            print(
                f"Temporal, with its defaults and its data in memory: {STEPS / (time.monotonic() - began):.0f} steps/s"
            )


if __name__ == "__main__":
    asyncio.run(main())
