"""Examines the user's code during an upload, and explains what will not work in a sandbox."""
