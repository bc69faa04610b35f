"""Python values as JSON: types, signatures, options and canvases in the form of the HTTP API."""
