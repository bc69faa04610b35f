"""Pyodide leaves out dbm. Celery and shelve import it, but its files would vanish after the attempt."""


class error(Exception):
    pass


def open(file, flag="r", mode=0o666):
    raise NotImplementedError(
        "the sandbox has no dbm, because files vanish after the attempt: use a database, or Windrow's state"
    )
