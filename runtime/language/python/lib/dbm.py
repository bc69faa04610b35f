"""Pyodide leaves out dbm. Celery and shelve import it, but its files would vanish after the attempt."""

import _windrow_system


class error(Exception):
    pass


def open(file, flag="r", mode=0o666):
    message = "the sandbox has no dbm, because files vanish after the attempt: use a database, or Windrow's state"
    _windrow_system.on_refusal("package", "dbm", message)
    raise NotImplementedError(message)
