"""The local time zone and timers, which the core takes from JavaScript."""

import _signal
import io
import os
import struct
import time

import _windrow

_FIRST, _LAST = -62135000000, 253402000000  # the seconds that datetime can show in each zone


def _zone(name):
    """Returns the zone for a value of TZ, or None for UTC. Like Linux, it takes an unknown one for UTC."""
    import zoneinfo

    try:
        with open(os.path.join("/usr/share/zoneinfo", name), "rb") as file:
            return zoneinfo.ZoneInfo.from_file(file)
    except (OSError, ValueError):
        pass
    empty = (
        b"TZif2" + bytes(15) + struct.pack(">6l", 0, 0, 0, 0, 1, 1) + bytes(7)
    )  # one type, and no changes (RFC 9636)
    try:
        return zoneinfo.ZoneInfo.from_file(
            io.BytesIO(empty + empty + f"\n{name}\n".encode())
        )  # a rule, such as CET-1CEST,M3.5.0,M10.5.0/3
    except ValueError:
        return None


def tzset():
    """Sets the local time zone from the environment variable TZ."""
    from datetime import datetime

    name = os.environ.get("TZ", "").removeprefix(":")
    zone = None if name in ("", "UTC") else _zone(name)

    def describe(seconds):
        local = datetime.fromtimestamp(max(_FIRST, min(seconds, _LAST)), zone)
        return int(local.utcoffset().total_seconds()), bool(local.dst()), local.tzname()

    _windrow.set_zone(zone and describe)
    year = int(365.25 * 86400)
    january = int(time.time()) // year * year
    winter, summer = sorted(
        (time.localtime(january), time.localtime(january + year // 2)), key=lambda local: local.tm_gmtoff
    )
    time.timezone, time.altzone, time.daylight = (
        -winter.tm_gmtoff,
        -summer.tm_gmtoff,
        int(winter.tm_gmtoff != summer.tm_gmtoff),
    )
    time.tzname = (winter.tm_zone, summer.tm_zone)


class ItimerError(OSError):
    pass


def _expired(number, frame):
    raise SystemExit("the alarm has expired, and SIGALRM has no handler")


def setitimer(which, seconds, interval=0.0):
    """Sends SIGALRM after some seconds, and returns the previous seconds and interval."""
    if which != _signal.ITIMER_REAL:
        raise ItimerError("the sandbox has only the timer ITIMER_REAL")
    if seconds and _signal.getsignal(_signal.SIGALRM) == _signal.SIG_DFL:
        _signal.signal(_signal.SIGALRM, _expired)  # on Linux, it would end the process
    try:
        return _windrow.set_timer(0, _signal.SIGALRM, seconds, interval)
    except OSError as e:
        raise ItimerError(*e.args) from None


def getitimer(which):
    """Returns the seconds until SIGALRM, and the interval."""
    timer = setitimer(which, 0)
    setitimer(which, *timer)
    return timer


def alarm(seconds):
    """Sends SIGALRM after some seconds, and returns those that were left of the previous alarm."""
    left = setitimer(_signal.ITIMER_REAL, seconds)[0]
    return max(round(left), 1) if left else 0


def install():
    """Must be called before signal is imported."""
    time.tzset = tzset
    _signal.ITIMER_REAL, _signal.ITIMER_VIRTUAL, _signal.ITIMER_PROF = range(3)
    _signal.alarm, _signal.setitimer, _signal.getitimer, _signal.ItimerError = alarm, setitimer, getitimer, ItimerError
