"""What a DAG file uses and Windrow cannot run. An upload lists all of it."""

from __future__ import annotations

from .._errors import Fatal
from .._tasks import _steps
from . import _running

faults: dict[str, list[str]] = {}
"""What the files use and Windrow cannot run, with the files and lines."""

_ADVICE = {
    "DockerOperator": "the sandbox has no Docker: use a module in Python, JavaScript or WebAssembly",
    "KubernetesPodOperator": "the sandbox has no Kubernetes: use a module in Python, JavaScript or WebAssembly",
    "AssetWatcher": "report changes with `windrow asset emit`, or from a task with windrow.emit",
    "FileSensor": "tasks have no files in common: use S3KeySensor, or an asset",
    "HttpHook": "use requests, with the name of the connection as the host",
    "S3Hook": "use boto3: Windrow adds the keys of the connection",
    "RedisHook": "use the package redis, with the name of the connection as the host",
}


def refuse(what: str, advice: str = "", place: str = "") -> None:
    """Records that a line of the user's code cannot run, by default the current one."""
    places = faults.setdefault(what + (f": {advice}" if advice else ""), [])
    if (place := place or _steps.caller()) not in places:
        places.append(place)


def unknown(name: str, module: str, place: str = "") -> None:
    """Refuses the use of a class of Airflow. In a running task, this is an error."""
    advice = _ADVICE.get(name, "use a PythonOperator or @task with a Python package for this system")
    if "Partition" in name:
        advice = "start a run for each partition, with a parameter that names it"
    fault = f"Windrow cannot run {name} of {module}"
    if _running.context is not None:
        raise Fatal(f"{fault}: {advice}")
    refuse(fault, advice, place)


def text() -> str:
    """Returns all faults, each with its places."""
    return "\n".join(f"{', '.join(_short(places))}: {fault}" for fault, places in faults.items())


def by_file() -> dict[str, list[str]]:
    """Returns the faults of each file, with their lines."""
    found: dict[str, list[str]] = {}
    for fault, places in faults.items():
        lines: dict[str, list[str]] = {}
        for place in places:
            file, _, line = place.rpartition(":")
            lines.setdefault(file, []).append(line)
        for file, numbers in lines.items():
            found.setdefault(file, []).append(f"line {', '.join(numbers)}: {fault}")
    return found


def _short(places: list[str]) -> list[str]:
    """Leaves out the file of a place if the one before has the same."""
    files = [place.rpartition(":") for place in places]
    return [line if i and files[i - 1][0] == file else f"{file}:{line}" for i, (file, _, line) in enumerate(files)]
