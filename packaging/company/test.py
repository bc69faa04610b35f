#!/usr/bin/env python3
"""Runs all commands of docs/guides/production.md, in order, on machines that are containers, and prints
the duration of each section.

It installs the Debian package from bin/release. Needed: root, Debian, systemd-container,
iproute2 and overlayfs.
"""

import contextlib
import json
import os
import pathlib
import re
import shutil
import sys
import tempfile
import time

from guide import Shell, sections
from machines import USER, Image, Machine, Network, run

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
SERVERS = ["n1", "n2", "n3"]


class Company:
    """The machines, and what happens to them between the sections."""

    def __init__(self, work: pathlib.Path, cleanup: contextlib.ExitStack) -> None:
        self.image = Image(work)
        cleanup.callback(self.image.remove)
        self.network = Network(f"wr{os.getpid()}")
        cleanup.callback(self.network.remove)
        self.servers: dict[str, Machine] = {}
        cleanup.callback(lambda: self.lose(*self.servers))
        self.admin = Machine(self.image, self.network, "admin", "10.0.0.100")
        cleanup.callback(self.admin.destroy)
        for i, name in enumerate(SERVERS):
            self.install(name, f"10.0.0.{i + 1}")
        for machine in [self.admin, *self.servers.values()]:
            machine.wait()

    def install(self, name: str, address: str) -> None:
        """Starts a server without data, and gives it its name."""
        self.servers[name] = Machine(self.image, self.network, name, address)
        self.admin.resolve({n: m.address for n, m in self.servers.items()})

    def lose(self, *names: str) -> None:
        for name in names:
            self.servers.pop(name).destroy()

    def before(self, heading: str) -> None:
        """Prepares what the section is about."""
        if heading.startswith("Replace a lost server"):
            self.lose("n2")
            self.install("n2", "10.0.0.2")
            self.servers["n2"].wait()
        if heading.startswith("Restore everything"):
            self.lose(*SERVERS)
            for i, name in enumerate(SERVERS):
                self.install(name, f"10.0.0.{i + 11}")
            for machine in self.servers.values():
                machine.wait()


# Work of both teams that must survive: finished, waiting and failed tasks, also with a large
# result, the run of a workflow, a schedule, a variable and a secret.
WORK = """
cat > jobs.py <<'END'
from windrow import task, workflow

@task
def fill(size: int) -> str:
    return "x" * size

@task
def fail():
    raise ValueError("as intended")

@workflow
def morning():
    fill(3)
END
for team in sales reports; do
    export WINDROW_TOKEN=$(cat $team.token)
    windrow push jobs.py
    windrow task run jobs.fill --arg 100000 >/dev/null
    windrow task run jobs.fail || true
    windrow workflow run morning --wait
    windrow task submit hello.greet --arg later --countdown 24h
    windrow schedule set nightly hello.greet --cron '0 2 * * *' --arg night
    printf %s "password of $team" | windrow secret set database --file -
    windrow variable set region $team
done
. windrow-cluster/admin.env
"""

INVENTORY = """
for team in sales reports; do
    export WINDROW_TOKEN=$(cat $team.token)
    for kind in task run workflow module schedule secret variable; do echo "$team $kind"; windrow $kind list -o json; done
done
. windrow-cluster/admin.env
windrow auth token list -o json
"""


def inventory(shell: Shell) -> str:
    """Lists everything that both teams have stored."""
    text = shell.run(INVENTORY)
    return re.sub(r'"last_used_at":"[^"]*",?', "", text)


def check_dashboard(shell: Shell) -> None:
    """Checks that Prometheus reads the metrics of all servers, and has data for each panel."""

    def query(expression: str) -> list:
        expression = expression.replace("$job", "windrow").replace("$__rate_interval", "5m")
        reply = shell.run(
            f"curl -fs --retry 30 --retry-delay 1 --retry-connrefused http://127.0.0.1:9090/api/v1/query --data-urlencode 'query={expression}'"
        )
        return json.loads(reply)["data"]["result"]

    until("all servers are up in Prometheus", lambda: len(query('up{job="windrow"} == 1')) == len(SERVERS))
    panels = json.loads((ROOT / "packaging/monitoring/dashboard.json").read_text())["panels"]
    expressions = {
        t["expr"]: p["title"]
        for p in panels
        for t in p.get("targets", [])
        if "noValue" not in p["fieldConfig"]["defaults"]
    }

    def empty() -> list[str]:
        return [title for expression, title in expressions.items() if not query(expression)]

    until("each panel has data", lambda: not empty(), empty)


def until(what: str, done, explain=lambda: "") -> None:
    deadline = time.monotonic() + 120
    while not done():
        if time.monotonic() > deadline:
            raise SystemExit(f"FAILED: {what} {explain()}")
        time.sleep(0.5)


def follow(page: str, company: Company, package: pathlib.Path) -> list[tuple[str, float]]:
    """Runs the commands of the page, and returns the duration of each section."""
    shutil.copy(package, company.admin.root / "home" / USER)
    command = company.admin.enter("runuser", "--login", USER, "--command", "exec bash -euo pipefail")
    shell, took, stored = Shell(command, company.admin.root / "home" / USER), [], ""
    for heading, script in sections(page):
        if heading.startswith("Watch"):
            shell.run(WORK)
        if heading.startswith("Create a backup"):
            stored = inventory(shell)
        company.before(heading)
        begun = time.monotonic()
        output = shell.run(script)
        took.append((heading, time.monotonic() - begun))
        print(f"\n=== {heading}\n{script}\n{output}", flush=True)
        if heading.startswith("Watch"):
            check_dashboard(shell)
    now = inventory(shell)
    if now != stored:
        raise SystemExit(f"FAILED: the restored cluster differs\n--- before\n{stored}\n--- after\n{now}")
    return took


def main() -> None:
    architecture = run("dpkg", "--print-architecture").strip()
    packages = list((ROOT / "bin/release").glob(f"windrow_*_{architecture}.deb"))
    if not packages:
        sys.exit("run make release first")
    with contextlib.ExitStack() as cleanup:
        work = pathlib.Path(tempfile.mkdtemp(prefix="windrow-company-"))
        cleanup.callback(shutil.rmtree, work, ignore_errors=True)
        took = follow((ROOT / "docs/guides/production.md").read_text(), Company(work, cleanup), packages[0])
    print("\n   seconds")
    for heading, seconds in [*took, ("all", sum(s for _, s in took))]:
        print(f"{seconds:10.1f}  {heading}")


if __name__ == "__main__":
    main()
