#!/usr/bin/env python3
"""Draws the dashboard as Grafana would, with the data of a real cluster, and writes bin/dashboard/dashboard.png.

Needed: Chromium, npm, Prometheus, and the programs in bin.
"""

import contextlib
import json
import os
import pathlib
import shutil
import socket
import subprocess
import tempfile
import time
import urllib.parse
import urllib.request

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parent.parent.parent
OUTPUT = ROOT / "bin/dashboard"
MINUTES = float(os.environ.get("MINUTES", "5"))
SCRAPE = 5  # seconds


def free_addresses(count: int) -> list[str]:
    """Returns loopback addresses that nobody uses. With fixed ones, the nodes could join another cluster on this machine."""
    with contextlib.ExitStack() as stack:
        sockets = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(count)]
        return [f"127.0.0.1:{s.getsockname()[1]}" for s in sockets]


PROMETHEUS, *ADDRESSES = free_addresses(7)
SERVERS, PEERS = ADDRESSES[:3], ADDRESSES[3:]

JOBS = """
import time
from windrow import task

@task
def send(n: int) -> int:
    time.sleep(n % 7 / 50)
    return n

@task
def report(n: int) -> int:
    if n % 5 == 0:
        raise ValueError("no data")
    return n

@task(timeout=1)
def convert(n: int) -> int:
    time.sleep(3 if n % 9 == 0 else 0.3)
    return n
"""


def start(work: pathlib.Path) -> list[subprocess.Popen]:
    """Starts three nodes and Prometheus."""
    commands = [
        [
            ROOT / "bin/windrowd",
            "--node-id",
            f"n{i + 1}",
            "--data-dir",
            work / f"n{i + 1}",
            "--http-addr",
            SERVERS[i],
            "--raft-addr",
            PEERS[i],
            "--bootstrap-expect",
            "3",
            "--join",
            ",".join(PEERS),
            "--concurrency",
            "4",
        ]
        for i in range(3)
    ]
    (work / "prometheus.yaml").write_text(
        json.dumps(
            {
                "global": {"scrape_interval": f"{SCRAPE}s"},
                "scrape_configs": [{"job_name": "windrow", "static_configs": [{"targets": SERVERS}]}],
            }
        )
    )
    commands.append(
        [
            "prometheus",
            f"--config.file={work}/prometheus.yaml",
            f"--storage.tsdb.path={work}/metrics",
            f"--web.listen-address={PROMETHEUS}",
        ]
    )
    log = (work / "log").open("w")
    return [subprocess.Popen([str(c) for c in command], stdout=log, stderr=log) for command in commands]


def load(work: pathlib.Path) -> None:
    """Submits tasks of three kinds, in waves."""
    client = [str(ROOT / "bin/windrow"), "--server", f"http://{SERVERS[0]}"]
    (work / "jobs.py").write_text(JOBS)
    subprocess.run([*client, "cluster", "status", "--wait"], check=True, stdout=subprocess.DEVNULL)
    subprocess.run([*client, "push", str(work / "jobs.py")], check=True, stdout=subprocess.DEVNULL)
    end = time.monotonic() + MINUTES * 60
    number = 0
    while time.monotonic() < end:
        for name, queue in [("send", "mail"), ("report", "reports"), ("convert", "default")] * (1 + number // 300 % 4):
            number += 1
            call = json.dumps({"task": f"jobs.{name}", "args": [number], "queue": queue}).encode()
            request = urllib.request.Request(
                f"http://{SERVERS[number % 3]}/v1/tasks", call, {"Content-Type": "application/json"}
            )
            urllib.request.urlopen(request, timeout=20).close()
        time.sleep(0.3)


def query() -> dict:
    """Returns the dashboard with the result of each query, as Grafana would ask for it."""
    dashboard = json.loads((HERE.parent / "dashboard.json").read_text())
    end = time.time()
    begin = end - MINUTES * 60
    for target in (t for p in dashboard["panels"] for t in p.get("targets", [])):
        expression = target["expr"].replace("$job", "windrow").replace("$__rate_interval", f"{4 * SCRAPE}s")
        arguments = urllib.parse.urlencode({"query": expression, "start": begin, "end": end, "step": SCRAPE})
        with urllib.request.urlopen(f"http://{PROMETHEUS}/api/v1/query_range?{arguments}") as response:
            target["result"] = json.load(response)["data"]["result"]
    return dashboard | {"from": begin * 1000, "to": end * 1000}


def draw(data: dict) -> None:
    for name in ("package.json", "preview.html", "preview.jsx"):
        shutil.copy(HERE / name, OUTPUT)
    (OUTPUT / "data.json").write_text(json.dumps(data))
    subprocess.run(
        ["npm", "install", "--silent", "--no-audit", "--no-fund", "--no-package-lock"], cwd=OUTPUT, check=True
    )
    subprocess.run(
        [
            "npx",
            "esbuild",
            "preview.jsx",
            "--bundle",
            "--outfile=bundle.js",
            "--log-level=error",
            "--define:global=window",
            '--define:process.env.NODE_ENV="production"',
            "--loader:.svg=text",
        ],
        cwd=OUTPUT,
        check=True,
    )
    subprocess.run(
        [
            "chromium",
            "--headless=new",
            "--no-sandbox",
            "--hide-scrollbars",
            "--allow-file-access-from-files",
            "--window-size=1920,1960",
            "--virtual-time-budget=8000",
            "--screenshot=dashboard.png",
            f"file://{OUTPUT}/preview.html",
        ],
        cwd=OUTPUT,
        check=True,
        stderr=subprocess.DEVNULL,
    )


def main() -> None:
    OUTPUT.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory() as folder:
        processes = start(pathlib.Path(folder))
        try:
            load(pathlib.Path(folder))
            data = query()
        finally:
            for process in processes:
                process.terminate()
            for process in processes:
                process.wait()
    draw(data)
    print(f"see {OUTPUT}/dashboard.png")


if __name__ == "__main__":
    main()
