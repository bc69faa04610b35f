package main

import _ "embed"

// precompiled has the machine code of the language runtimes. The file is empty in the repository. A release
// builds with another one in its place (packaging/precompile/build.sh), so no later build can contain stale code.
//
//go:embed precompiled.zip
var precompiled []byte
