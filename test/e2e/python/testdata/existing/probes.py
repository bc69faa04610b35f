"""Code that hides all errors, for a Celery application and for a DAG."""

import asyncio
import concurrent.futures
import glob
import gzip
import logging.handlers
import multiprocessing.pool
import os
import shutil
import socket
import sqlite3
import threading
from pathlib import Path


def evaluate(code, **names):
    try:
        return repr(eval(code, globals() | names))
    except Exception as e:
        return f"caught {e!r}"


def count_visit(file):
    with sqlite3.connect(file) as db:
        db.execute("create table if not exists visits (n)")
        db.execute("insert into visits values (1)")
        return db.execute("select count(*) from visits").fetchone()[0]


def use_scratch_folder():
    if not os.path.exists("scratch"):
        os.makedirs("scratch/empty")
    shutil.copy("rates/tax.txt", "scratch/copy.txt")
    os.remove("scratch/copy.txt")
    shutil.rmtree("scratch")
    return os.path.exists("scratch/copy.txt")


def use_thread_pool():
    with multiprocessing.pool.ThreadPool(2) as pool:
        return sum(pool.map(abs, [1, -2]))


def use_locks():
    lock, again, event = multiprocessing.Lock(), multiprocessing.RLock(), multiprocessing.Event()
    threading.Timer(0.001, event.set).start()
    with lock, again, again, multiprocessing.BoundedSemaphore(2):
        return lock.acquire(timeout=0.001), event.wait()
