"""A project whose tasks depend on how a worker loads it."""
