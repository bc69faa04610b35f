"""Reads and writes at the end of the linear memory."""
import ctypes

from windrow import task


@task
def touch(size, grow=0, write=False):
    """Accesses the last byte of a memory of this size. It first lets the memory grow."""
    held = bytearray(grow)
    byte = ctypes.c_char.from_address((size - 1 + 2**31) % 2**32 - 2**31)
    if write:
        byte.value = b"x"
    return len(held), byte.value[0]
