"""The only user of the sandbox."""

import collections

struct_passwd = collections.namedtuple("struct_passwd", "pw_name pw_passwd pw_uid pw_gid pw_gecos pw_dir pw_shell")
_NOBODY = struct_passwd("nobody", "x", 65534, 65534, "nobody", "/tmp", "/usr/sbin/nologin")


def getpwuid(uid):
    if uid != _NOBODY.pw_uid:
        raise KeyError(f"getpwuid(): uid not found: {uid}")
    return _NOBODY


def getpwnam(name):
    if name != _NOBODY.pw_name:
        raise KeyError(f"getpwnam(): name not found: {name!r}")
    return _NOBODY


def getpwall():
    return [_NOBODY]
