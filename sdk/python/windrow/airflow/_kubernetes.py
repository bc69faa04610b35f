"""Settings for pods, which DAG files make with the classes of the package kubernetes.

A task runs in a sandbox instead of a pod. So only the memory limit has a counterpart. Labels, tolerations and others
have no effect, and an upload with an own image, volumes or further containers fails.
"""

from __future__ import annotations

import re
from typing import Any

from . import _refused

_ADVICE = "a task runs in a sandbox: put files and variables into the module, and use connections for other systems"


def memory(config: Any) -> str | None:
    """Returns the memory limit in the ``executor_config`` of a task. It refuses what a sandbox does not have."""
    config = config if isinstance(config, dict) else {}
    for name in ("pod_template_file", "image", "envs", "secrets", "volumes", "volume_mounts"):
        if config.get(name) or (config.get("KubernetesExecutor") or {}).get(name):  # the form of Airflow 1
            _refused.refuse(f"Windrow cannot run a task with {name} in its executor_config", _ADVICE)
    pod = config.get("pod_override")
    spec = getattr(pod, "spec", None)
    if not spec:
        return None
    containers = spec.containers or []
    own = next((one for one in containers if one.name == "base"), None)
    unknown = {
        "volumes": spec.volumes,
        "further containers": len(containers) > 1 or spec.init_containers,
        "an image": own and own.image,
        "environment variables": getattr(own, "env", None) or getattr(own, "env_from", None),
    }
    for what, found in unknown.items():
        if found:
            _refused.refuse(f"Windrow cannot run a task with {what} in its pod_override", _ADVICE)
    limits = (own.resources.limits if own and own.resources else None) or {}
    return _size(str(limits["memory"])) if "memory" in limits else None


def _size(text: str) -> str:
    """Returns a size of Kubernetes, such as 512Mi, in the form of Windrow."""
    number, unit = re.fullmatch(r"([\d.]+)([a-zA-Z]*)", text).groups()  # type: ignore[union-attr]
    return f"{number}{unit}B" if unit else number
