"""Reads and writes at the end of the linear memory."""
import ctypes
import threading

from windrow import task


@task
def touch(size, grow=0, write=False):
    """Accesses the last byte of a memory of this size. It first lets the memory grow."""
    held = bytearray(grow)
    byte = ctypes.c_char.from_address((size - 1 + 2**31) % 2**32 - 2**31)
    if write:
        byte.value = b"x"
    return len(held), byte.value[0]


@task
def touch_in_thread(size):
    thread = threading.Thread(target=lambda: ctypes.c_char.from_address(size - 1).value)
    thread.start()
    thread.join()
