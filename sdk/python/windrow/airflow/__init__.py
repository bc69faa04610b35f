"""Runs Airflow's DAG files without Airflow.

``windrow push dags/`` turns each DAG into a workflow, and its tasks into tasks of the module. In the sandbox, and after
``import windrow.airflow`` in a program without Airflow, the module names of Airflow lead here. docs/guides/airflow.md lists what
they have.
"""

from ._imports import install, is_used

__all__ = ["is_used"]

install()
