"""Tasks that use the libraries, and that show what an attempt inherits from the import."""

import concurrent.futures
import ctypes
import os
import sqlite3
import threading
import time

from windrow import SoftTimeout, task

early = ctypes.CDLL("/app/cases.so")
pool = concurrent.futures.ThreadPoolExecutor()
importer = pool.submit(os.getpid).result()
database = sqlite3.connect(":memory:")
database.execute("select random()").fetchall()
hooks = []
os.register_at_fork(before=lambda: hooks.append("before"), after_in_child=lambda: hooks.append("child"))


@task
def call(name: str, file: str = "/app/cases.so"):
    function = getattr(ctypes.CDLL(file), name)
    function.restype = ctypes.c_char_p if name == "unwind" else ctypes.c_int
    result = function()
    return result.decode() if name == "unwind" else result


@task
def forked():
    return [hooks, pool.submit(os.getpid).result() == early.process() != importer]


@task
def process():
    return os.getpid()


@task
def sqlite_random():
    return database.execute("select hex(randomblob(8))").fetchone()


@task
def leaves_threads():
    threading.Thread(target=threading.Event().wait, daemon=True).start()
    threading.Timer(0.001, print, ["the thread has finished"]).start()


@task
def waits_forever():
    threading.Event().wait()


@task
def interrupted(how: str):
    try:
        time.sleep(60) if how == "sleep" else sum(1 for _ in iter(int, 1))
    except SoftTimeout:
        return "cleaned up"
