// Package tasks contains the SDK for JavaScript tasks, so that a node can run JavaScript
// modules without an installation. Its documentation is docs/guides/javascript.md.
package tasks

import "embed"

// Files contains the npm package windrow as a folder of that name.
//
//go:embed windrow/package.json windrow/README.md windrow/*.js windrow/*.d.ts windrow/src windrow/sandbox
var Files embed.FS
