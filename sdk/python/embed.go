// Package python contains the Python SDK, so that a node can run Python modules
// without an installation. Its documentation is docs/guides/python.md.
package python

import "embed"

// Files contains the Python package windrow as a folder of that name.
//
//go:embed windrow/*.py windrow/*/*.py windrow/py.typed
var Files embed.FS
