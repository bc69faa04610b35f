#!/usr/bin/env python3
"""Runs the containers of the Helm chart with podman, with the variables, secrets and host names
that Kubernetes would give them, and runs a task.

Needed: helm, podman, runc, PyYAML, and the image windrow:latest (packaging/container/build.sh).
"""

import base64
import os
import pathlib
import resource
import subprocess
import sys
import tempfile
import time

import yaml

HERE = pathlib.Path(__file__).parent
NAMESPACE = "jobs"
RELEASE = f"t{os.getpid()}"


def output(*command: str) -> str:
    return subprocess.run(command, check=True, text=True, stdout=subprocess.PIPE).stdout


def write_secrets(documents: list[dict], folder: pathlib.Path) -> None:
    for secret in (d for d in documents if d["kind"] == "Secret"):
        target = folder / secret["metadata"]["name"]
        target.mkdir()
        for name, value in secret["data"].items():
            file = target / name
            file.write_bytes(base64.b64decode(value))
            file.chmod(0o440)
            os.chown(file, 0, 65532)


def start(workload: dict, index: int, secrets: pathlib.Path) -> str:
    """Starts one pod of a StatefulSet and returns its name."""
    pod = f"{workload['metadata']['name']}-{index}"
    spec = workload["spec"]["template"]["spec"]
    container = spec["containers"][0]
    command = [
        "podman",
        "run",
        "--detach",
        "--no-healthcheck",
        "--name",
        pod,
        "--network",
        RELEASE,
        "--read-only",
        "--cap-drop=all",
        "--security-opt=no-new-privileges",
        "--user=65532:65532",
        f"--network-alias={pod}.{workload['spec']['serviceName']}.{NAMESPACE}.svc",
    ]
    command += [f"--env={e['name']}={e['value'].replace('$(POD_NAME)', pod)}" for e in container["env"] if "value" in e]
    volumes = {v["name"]: v["secret"]["secretName"] for v in spec["volumes"] if "secret" in v}
    for mount in container["volumeMounts"]:
        if mount["name"] in volumes:
            source = secrets / volumes[mount["name"]] / mount.get("subPath", "")
            command.append(f"--volume={source}:{mount['mountPath']}:ro")
    output(*command, container["image"])
    return pod


def until(seconds: float, *command: str) -> str:
    deadline = time.monotonic() + seconds
    while True:
        done = subprocess.run(command, text=True, capture_output=True)
        if done.returncode == 0:
            return done.stdout
        if time.monotonic() > deadline:
            sys.exit(f"FAILED: {' '.join(command)}\n{done.stdout}{done.stderr}")
        time.sleep(0.2)


def main() -> None:
    text = output(
        "helm",
        "template",
        RELEASE,
        str(HERE / "windrow"),
        "--namespace",
        NAMESPACE,
        "--set",
        "workers.replicas=1,image.tag=latest",
    )
    documents = [d for d in yaml.safe_load_all(text) if d]
    with tempfile.TemporaryDirectory() as folder:
        path = pathlib.Path(folder)
        path.chmod(0o755)
        files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        (path / "containers.conf").write_text(
            f'[containers]\ndefault_ulimits = ["nofile={files}:{files}", "nproc=4096:4096"]\n[engine]\nruntime = "runc"\n'
        )
        os.environ["CONTAINERS_CONF"] = str(path / "containers.conf")
        write_secrets(documents, path)
        output("podman", "network", "create", RELEASE)
        pods = []
        try:
            for workload in (d for d in documents if d["kind"] == "StatefulSet"):
                pods += [start(workload, i, path) for i in range(workload["spec"]["replicas"])]
            for pod in pods:
                until(60, "podman", "exec", pod, "windrowd", "--health")
            token = (path / f"{RELEASE}-windrow" / "admin.token").read_text()
            client = [
                "podman",
                "exec",
                "--env",
                f"WINDROW_TOKEN={token}",
                "--env=WINDROW_SERVER=https://localhost:8080",
                pods[0],
                "windrow",
            ]
            print(until(30, *client, "cluster", "status"), until(30, *client, "cluster", "worker", "list"))
            module = HERE.parent.parent / "examples/wasm/word-count/word-count.wasm"
            output("podman", "cp", str(module), f"{pods[0]}:/var/lib/windrow/word-count.wasm")
            output(*client, "push", "--name", "word-count", "/var/lib/windrow/word-count.wasm")
            result = output(*client, "task", "run", "word-count.main", "--input", '"the cat and the hat"')
            assert '"words":5' in result, result
            print("the containers of the chart ran a task")
        except BaseException:
            for pod in pods:
                subprocess.run(["podman", "logs", "--tail=8", pod], stderr=subprocess.STDOUT)
            raise
        finally:
            subprocess.run(["podman", "rm", "--force", "--time=5", "--volumes", *pods], stdout=subprocess.DEVNULL)
            subprocess.run(["podman", "network", "rm", "--force", RELEASE], stdout=subprocess.DEVNULL)


if __name__ == "__main__":
    main()
