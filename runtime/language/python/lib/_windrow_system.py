"""Completes the standard library, which Pyodide has built for browsers. Where a task cannot do something, the error says what to use."""

import _socket
import errno
import os
import posix
import sys
import time

import _windrow
import _windrow_threads
import _windrow_time

NO_PROCESSES = "a task cannot start processes: call other tasks instead, which run in parallel"
NO_PROGRAMS = "a task cannot start programs: use a Python package, or a task that is a command module"

_NOBODY = 65534
_CPU_COUNT = 2  # the least with which a pool of cpu_count() - 1 threads works


def on_refusal(kind, name, message):
    """Is called before the error about a missing "program", or a missing part of a "package". The SDK replaces it to fail the attempt."""


def refuse_process(*args, **options):
    on_refusal("program", "multiprocessing", NO_PROCESSES)
    raise OSError(errno.ENOTSUP, NO_PROCESSES)


def refuse_program(command, *args, **options):
    """Takes a command line, a path, or a list of arguments."""
    is_line = isinstance(command, str | bytes | os.PathLike)
    words = os.fsdecode(command).split() if is_line else list(command)
    on_refusal("program", os.path.basename(os.fsdecode(words[0])) if words else "", NO_PROGRAMS)
    raise OSError(errno.ENOTSUP, NO_PROGRAMS)


def _refuse_special_file(*args, **options):
    message = "a task cannot create symbolic links or named pipes: use ordinary files"
    on_refusal("package", "os", message)
    raise OSError(errno.EPERM, message)


def _kill(pid, number):
    import signal

    if pid != os.getpid():
        raise ProcessLookupError(errno.ESRCH, os.strerror(errno.ESRCH))
    if number and signal.getsignal(number) == signal.SIG_DFL:
        raise SystemExit(f"the task has sent itself the signal {signal.Signals(number).name}")
    if number:
        signal.raise_signal(number)


def _complete_os():
    functions = {"getpid": _windrow.getpid, "kill": _kill, "fork": refuse_process, "cpu_count": lambda: _CPU_COUNT}
    functions |= dict.fromkeys(("getuid", "geteuid", "getgid", "getegid"), lambda: _NOBODY)
    functions |= dict.fromkeys(("system", "execv", "execve", "posix_spawn", "posix_spawnp"), refuse_program)
    functions |= dict.fromkeys(("symlink", "mkfifo"), _refuse_special_file)
    vars(posix).update(functions)
    vars(os).update(functions)
    if not hasattr(time, "thread_time"):
        time.thread_time, time.thread_time_ns = time.process_time, time.process_time_ns


def _socketpair(family=_socket.AF_INET, type=_socket.SOCK_STREAM, proto=0):
    return tuple(_socket.socket(family, type, proto, fd) for fd in _windrow.socketpair())


def _complete_socket():
    _socket.socketpair = _socketpair
    import socket

    def connect(self, address):
        try:
            _socket.socket.connect(self, address)
        except OSError as e:
            reason = _windrow.connect_problem()  # the host says what to do
            if not reason:
                raise
            raise OSError(e.errno, reason) from None

    socket.socket.connect = connect


def _restore_implicit_loop():
    """Lets asyncio.get_event_loop() create the main thread's loop, as it did before Python 3.14."""
    import asyncio
    import threading

    policy = asyncio.events._BaseDefaultEventLoopPolicy
    current_loop = policy.get_event_loop

    def get_event_loop(self):
        if self._local._loop is None and threading.current_thread() is threading.main_thread():
            self.set_event_loop(self.new_event_loop())
        return current_loop(self)

    policy.get_event_loop = get_event_loop


def _length(items):
    """Replaces len in the module random, so that it can draw from a range that is longer than an index."""
    try:
        return len(items)
    except OverflowError:
        if type(items) is not range:
            raise
        return (items[-1] - items[0]) // items.step + 1


def install():
    """Must be called before most of the standard library is imported."""
    _windrow_threads.install()
    _windrow_time.install()
    _complete_os()
    import sysconfig

    sysconfig.get_config_vars()  # the name of its file depends on sys.platform
    sys.platform = "wasi"  # with "emscripten", packages such as urllib3 expect JavaScript
    _complete_socket()
    import multiprocessing.process
    import random
    import subprocess

    import _windrow_hashes

    _windrow_hashes.install()
    random.len = _length
    subprocess.Popen.__init__ = lambda self, args, *more, **options: refuse_program(args)
    multiprocessing.process.BaseProcess.start = refuse_process
    _restore_implicit_loop()
