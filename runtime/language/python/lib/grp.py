"""The only group of the sandbox."""

import collections

struct_group = collections.namedtuple("struct_group", "gr_name gr_passwd gr_gid gr_mem")
_NOGROUP = struct_group("nogroup", "x", 65534, [])


def getgrgid(id):
    if id != _NOGROUP.gr_gid:
        raise KeyError(f"getgrgid(): gid not found: {id}")
    return _NOGROUP


def getgrnam(name):
    if name != _NOGROUP.gr_name:
        raise KeyError(f"getgrnam(): name not found: {name!r}")
    return _NOGROUP


def getgrall():
    return [_NOGROUP]
