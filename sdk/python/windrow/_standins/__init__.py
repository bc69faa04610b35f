"""Replaces what packages expect and the sandbox lacks: compiled code, processes, threads and TLS."""
