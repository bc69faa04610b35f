"""Tasks, canvases and workflows, and what a running task can do. The package windrow exports their public names."""
