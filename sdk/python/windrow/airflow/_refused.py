"""What a DAG file uses and Windrow cannot run. An upload lists all of it."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from .._errors import Fatal
from .._standins import _refusal
from .._tasks import _steps
from . import _running

faults: dict[str, list[str]] = {}
"""What the files use and Windrow cannot run, with the files and lines."""

WITHOUT_EFFECT = {
    "DAG": "access_control dag_display_name default_view disable_bundle_versioning full_filepath orientation owner_links"
    " rerun_with_latest_version sla_miss_callback",
    "BaseOperator": "allow_nested_operators doc_json doc_rst doc_yaml executor ignore_first_depends_on_past logger_name map_index_template"
    " priority_weight provide_context resources run_as_user sla task_display_name wait_for_past_depends_before_skipping weight_rule",
}
"""The arguments that cannot change a result, by class. docs/guides/airflow.md lists them."""


def refuse(what: str, advice: str = "", place: str = "") -> None:
    """Records that a line of the user's code cannot run, by default the current one. In a running task, this fails the attempt."""
    if _running.context is not None:
        _refusal.stop(Fatal(what + (f": {advice}" if advice else "")))
    places = faults.setdefault(what + (f": {advice}" if advice else ""), [])
    if (place := place or _steps.caller()) not in places:
        places.append(place)


def check_arguments(kind: str, others: Iterable[str], name: str = "") -> None:
    """Refuses the further arguments of a class, unless they have no effect. ``name`` is that of a subclass."""
    if unknown := set(others).difference(WITHOUT_EFFECT[kind].split()):
        refuse(
            f"Windrow has no argument {', '.join(sorted(unknown))} of {name or kind}",
            "correct its name, or do without it",
        )


def unsupported(name: str, advice: str) -> Any:
    """Returns a class for a name of Airflow that has no counterpart. A file can import it, and name it in type hints."""

    def use() -> None:
        refuse(f"Windrow cannot run {name}", advice)

    class Kind(type):
        def __getattr__(cls, member: str) -> Any:
            if member.startswith("_"):
                raise AttributeError(member)
            use()
            return cls

        def __call__(cls, *args: Any, **kwargs: Any) -> Any:
            use()
            return cls

    return Kind(name, (), {})


def text() -> str:
    """Returns all faults, each with its places."""
    return "\n".join(f"{', '.join(_short(places))}: {fault}" for fault, places in faults.items())


def _short(places: list[str]) -> list[str]:
    """Leaves out the file of a place if the one before has the same."""
    files = [place.rpartition(":") for place in places]
    return [line if i and files[i - 1][0] == file else f"{file}:{line}" for i, (file, _, line) in enumerate(files)]
