"""Operators that start containers. The test answers in place of Kubernetes, and has no Docker."""

from airflow.providers.cncf.kubernetes.operators.pod import KubernetesPodOperator
from airflow.providers.docker.operators.docker import DockerOperator
from airflow.sdk import DAG

with DAG("containers"):
    for phase in ("Succeeded", "Failed"):
        KubernetesPodOperator(task_id=phase, namespace="default", image="dbt:1", arguments=[phase], in_cluster=False)
    DockerOperator(task_id="docker", image="job:1", command="load --all", mount_tmp_dir=False)
