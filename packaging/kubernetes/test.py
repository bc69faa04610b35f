#!/usr/bin/env python3
"""Runs the commands of docs/guides/kubernetes.md in a real Kubernetes cluster, and lets pods fail there.

Needed: root, a folder with the programs of Kubernetes (make kubernetes-test installs them), Debian's packages
containerd, runc, catatonit, podman, iptables and procps, and an archive in bin/release.
"""

import collections
import contextlib
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time

from cluster import PAUSE, Cluster, until
from monitoring import Prometheus

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
sys.path.append(str(ROOT / "packaging/company"))

from guide import Shell, sections  # noqa: E402

IMAGE = "registry.example.com/windrow"

# The node may have too few cores for the usual requests of five pods.
PRELUDE = """
helm() {
    case $1 in
    install | upgrade) command helm "$@" --set servers.resources.requests.cpu=50m,workers.resources.requests.cpu=50m ;;
    *) command helm "$@" ;;
    esac
}
"""

# Submits one task after the other through the service of the chart, and writes the status codes.
TRAFFIC = """
address=$(kubectl -n jobs get service windrow -o jsonpath={.spec.clusterIP})
while [ ! -e stop ]; do
    curl --silent --output /dev/null --write-out '%{http_code}\n' --max-time 20 --cacert ca.pem --resolve "windrow.jobs.svc:8080:$address" \
         --header "Authorization: Bearer $WINDROW_TOKEN" --json '{"task": "hello.greet", "args": ["you"]}' https://windrow.jobs.svc:8080/v1/tasks || true
done > codes &
traffic=$!
"""


def archive() -> pathlib.Path:
    found = list((ROOT / "bin/release").glob("windrow_*_linux_*.tar.gz"))
    if not found:
        sys.exit("run make release first")
    return found[0]


def build_images(work: pathlib.Path) -> pathlib.Path:
    """Builds the image of Windrow with the tags that the page uses, and the one that keeps a pod's network."""
    tags = [f"{IMAGE}:1.0", f"{IMAGE}:1.1"]
    run(str(ROOT / "packaging/container/build.sh"), ENGINE="podman", IMAGE=tags[0])
    run("podman", "tag", *tags)
    context = work / "pause"
    context.mkdir()
    shutil.copy(shutil.which("catatonit"), context)
    (context / "Dockerfile").write_text('FROM scratch\nCOPY catatonit /\nENTRYPOINT ["/catatonit", "-P"]\n')
    run("podman", "build", "--tag", PAUSE, str(context))
    run("podman", "save", "--multi-image-archive", "--output", str(work / "images.tar"), PAUSE, *tags)
    run("podman", "rmi", PAUSE, *tags)
    return work / "images.tar"


def run(*command: str, **environment: str) -> None:
    done = subprocess.run(
        command, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, env=os.environ | environment
    )
    if done.returncode != 0:
        sys.exit(f"FAILED: {' '.join(command)}\n{done.stdout}")


class Guide:
    """The reader of the page, and the checks between its sections."""

    def __init__(self, cluster: Cluster, home: pathlib.Path) -> None:
        self.cluster = cluster
        self.shell = Shell(cluster.enter("env", f"HOME={home}", "bash", "-euo", "pipefail", folder=home), home)
        self.shell.run(PRELUDE)
        # The strictest policy that Kubernetes has for pods.
        cluster.apply(
            {
                "apiVersion": "v1",
                "kind": "Namespace",
                "metadata": {"name": "jobs", "labels": {"pod-security.kubernetes.io/enforce": "restricted"}},
            }
        )

    def kubectl(self, *arguments: str) -> str:
        return self.cluster.kubectl("--namespace=jobs", *arguments)

    def pods(self, component: str = "server") -> dict[str, dict]:
        """Returns the pods that are ready, by name."""
        found = json.loads(
            self.kubectl("get", "pods", f"--selector=app.kubernetes.io/component={component}", "--output=json")
        )
        return {
            p["metadata"]["name"]: p
            for p in found["items"]
            if any(c["type"] == "Ready" and c["status"] == "True" for c in p["status"].get("conditions", []))
        }

    def wait(self, what: str, done) -> None:
        until(180, what, done, lambda: self.kubectl("get", "pods,events", "--sort-by=.metadata.creationTimestamp"))

    def before(self, heading: str) -> None:
        if heading.startswith("Upgrade"):
            self.shell.run(TRAFFIC)

    def after(self, heading: str, script: str) -> None:
        """Checks what the section promises."""
        match heading.split()[0]:
            case "Install":
                self.install = script
                restarts = [
                    c["restartCount"]
                    for kind in ("server", "worker")
                    for p in self.pods(kind).values()
                    for c in p["status"]["containerStatuses"]
                ]
                assert restarts == [0] * 5, restarts
            case "Run":
                self.check_metrics()
                self.lose_pod()
                self.evict()
            case "Upgrade":
                codes = collections.Counter(self.shell.run("touch stop; wait $traffic; cat codes").split())
                print("responses during the upgrade:", dict(codes))
                assert set(codes) == {"202"}, codes
            case "Remove":
                self.shell.run(self.install)
                tasks = self.kubectl(
                    "exec",
                    "windrow-server-0",
                    "--",
                    "windrow",
                    "--token-file",
                    "/var/lib/windrow/admin.token",
                    "task",
                    "list",
                )
                assert "hello.greet" in tasks, tasks
                print("after a new installation, everything was back")

    def check_metrics(self) -> None:
        """Checks that Prometheus finds the servers, and what an autoscaler would do."""
        prometheus = Prometheus(
            self.cluster,
            "jobs",
            self.shell.run(
                "helm template windrow packaging/helm/windrow --namespace jobs --set monitoring.enabled=true,workers.autoscaling.enabled=true 2>/dev/null"
            ),
        )
        self.shell.run(
            "windrow queue pause default; for i in $(seq 20); do windrow task submit hello.greet --arg n$i; done"
        )
        self.wait(
            "Prometheus reads the metrics of all servers",
            lambda: prometheus.query('count(windrow_leader{job="jobs/windrow"})') == [3],
        )
        self.wait("20 tasks need 2.5 workers", lambda: prometheus.wanted_workers() == 2.5)
        self.shell.run("windrow queue resume default")

    def lose_pod(self) -> None:
        """Kills a server without a warning. Kubernetes must replace it."""
        self.replace(
            "windrow-server-0", lambda: self.kubectl("delete", "pod", "windrow-server-0", "--force", "--grace-period=0")
        )
        print("a deleted server was replaced")

    def evict(self) -> None:
        """Evicts two servers. The disruption budget must allow only one at a time."""

        def evict_two() -> None:
            first, second = self.evict_pod("windrow-server-0"), self.evict_pod("windrow-server-1")
            assert "Success" in first and "disruption budget" in second, f"{first}\n{second}"

        self.replace("windrow-server-0", evict_two)
        print("the disruption budget protected the second server")

    def replace(self, name: str, remove) -> None:
        """Removes a server, and waits until all servers are ready again."""
        old = self.pods()[name]["metadata"]["uid"]
        remove()
        self.wait(f"{name} is replaced", lambda: len(pods := self.pods()) == 3 and pods[name]["metadata"]["uid"] != old)

    def evict_pod(self, name: str) -> str:
        """Asks for a pod's eviction, as `kubectl drain` does, and returns the answer."""
        review = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name, "namespace": "jobs"}}
        command = self.cluster.enter(
            "kubectl", "create", f"--raw=/api/v1/namespaces/jobs/pods/{name}/eviction", "--filename=-"
        )
        return subprocess.run(
            command, text=True, input=json.dumps(review), stdout=subprocess.PIPE, stderr=subprocess.STDOUT
        ).stdout


def main() -> None:
    with contextlib.ExitStack() as cleanup:
        work = pathlib.Path(tempfile.mkdtemp(prefix="windrow-kubernetes-"))
        cleanup.callback(shutil.rmtree, work, ignore_errors=True)
        (work / "bin").mkdir()
        image = build_images(work)
        cluster = Cluster(pathlib.Path(os.environ["KUBERNETES"]).resolve(), work)
        cleanup.callback(cluster.stop)
        cluster.start(image)
        cluster.add_disks(4)  # one to replace another
        home = work / "home"
        home.mkdir()
        run(
            "tar",
            "--extract",
            f"--file={archive()}",
            f"--directory={work}/bin",
            "--strip-components=1",
            "--wildcards",
            "*/windrow",
        )
        (home / "packaging").symlink_to(ROOT / "packaging")
        guide = Guide(cluster, home)
        for heading, script in sections((ROOT / "docs/guides/kubernetes.md").read_text()):
            guide.before(heading)
            begun = time.monotonic()
            output = guide.shell.run(script)
            print(f"\n=== {heading} ({time.monotonic() - begun:.1f} s)\n{script}\n{output}", flush=True)
            guide.after(heading, script)


if __name__ == "__main__":
    main()
