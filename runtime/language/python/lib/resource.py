"""resource for the sandbox, with the numbers of Linux. The limits of an attempt are options of its task."""

import collections
import time

import _windrow

error = OSError
RLIM_INFINITY = -1
RUSAGE_CHILDREN, RUSAGE_SELF, RUSAGE_THREAD = -1, 0, 1
(
    RLIMIT_CPU,
    RLIMIT_FSIZE,
    RLIMIT_DATA,
    RLIMIT_STACK,
    RLIMIT_CORE,
    RLIMIT_RSS,
    RLIMIT_NPROC,
    RLIMIT_NOFILE,
    RLIMIT_MEMLOCK,
    RLIMIT_AS,
) = range(10)
RLIMIT_OFILE = RLIMIT_NOFILE

_LIMITS = {RLIMIT_FSIZE: 1 << 30, RLIMIT_STACK: 1 << 20, RLIMIT_CORE: 0, RLIMIT_NPROC: 0, RLIMIT_NOFILE: 1024}
_FIELDS = "utime stime maxrss ixrss idrss isrss minflt majflt nswap inblock oublock msgsnd msgrcv nsignals nvcsw nivcsw"
struct_rusage = collections.namedtuple(
    "struct_rusage", [f"ru_{name}" for name in _FIELDS.split()], defaults=[0.0, 0.0] + [0] * 14
)


def getpagesize():
    return 65536


def getrusage(who):
    """Returns the time since the attempt began, and its largest memory in KiB."""
    if who not in (RUSAGE_CHILDREN, RUSAGE_SELF, RUSAGE_THREAD):
        raise ValueError("invalid who parameter")
    return (
        struct_rusage()
        if who == RUSAGE_CHILDREN
        else struct_rusage(time.process_time(), 0.0, _windrow.memory_size() >> 10)
    )


def getrlimit(resource):
    if resource not in range(RLIMIT_AS + 1):
        raise ValueError("invalid resource specified")
    limit = _LIMITS.get(resource, RLIM_INFINITY)
    return limit, limit


def setrlimit(resource, limits):
    if tuple(limits) != getrlimit(resource):
        raise ValueError("a task cannot change its limits: set its options memory and timeout")
