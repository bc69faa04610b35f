"""Marks the tests that run workflows on a node."""

import os
import unittest

needs_node = unittest.skipUnless(os.environ.get("WINDROWD"), "set WINDROWD to the path of windrowd, as test/e2e/python does")
