"""Prepares the image of a module, and runs its attempts."""
