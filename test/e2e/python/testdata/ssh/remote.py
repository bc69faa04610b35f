"""Runs commands and transfers files on an SSH server. The expected values are those of Airflow 3.3."""

import base64
import hashlib
import os
import pathlib
import tempfile

from airflow.providers.sftp.hooks.sftp import SFTPHook
from airflow.providers.sftp.operators.sftp import SFTPOperator
from airflow.providers.sftp.sensors.sftp import SFTPSensor
from airflow.providers.ssh.hooks.ssh import SSHHook
from airflow.providers.ssh.operators.ssh import SSHOperator
from airflow.sdk import DAG, task


def ssh(name, command, connection="ed25519", cmd_timeout=None, **options):
    return SSHOperator(task_id=name, ssh_conn_id=connection, command=command, cmd_timeout=cmd_timeout, **options)


@task
def check_output(output):
    assert base64.b64decode(output).decode() == "".join(f"{n}\n" for n in range(1, 20_001))


@task
def large_file():
    hook, data = SFTPHook("ed25519"), os.urandom(20 << 20)
    sent, received = (pathlib.Path(tempfile.mkdtemp(), "data") for _ in range(2))
    sent.write_bytes(data)
    hook.create_directory("in/new")
    hook.store_file("in/new/data", str(sent))
    shell = SSHHook("ed25519", cmd_timeout=None)
    with shell.get_conn() as client:
        answer = shell.exec_ssh_client_command(client, "sha256sum <in/new/data; echo note >&2", False, None)
    assert answer == (0, f"{hashlib.sha256(data).hexdigest()}  -\n".encode(), b"note\n"), answer
    hook.retrieve_file("in/new/data", str(received))
    assert received.read_bytes() == data
    assert hook.list_directory("in/new") == ["data"]
    hook.delete_file("in/new/data")
    assert not hook.path_exists("in/new/data")
    sent.unlink()
    received.unlink()


with DAG("remote"):
    for login in ("password", "ed25519", "rsa", "wrong_password", "wrong_host_key", "unknown_host_key"):
        ssh(login, "touch {{ task.task_id }}.done", login)
    ssh("exit_code", "exit 3")
    ssh("skip", "exit 99", skip_on_exit_code=99)
    ssh("timeout", "while sleep 3; do echo; done", cmd_timeout=2)
    check_output(ssh("output", "seq 20000").output)
    large_file()
    SFTPOperator(task_id="put", ssh_conn_id="password", local_filepath=__file__, remote_filepath="put.done") >> [
        SFTPSensor(task_id="sensor", sftp_conn_id="password", path="put.done"),
        SFTPSensor(task_id="deferred_sensor", sftp_conn_id="password", path="put.done", deferrable=True),
    ]
