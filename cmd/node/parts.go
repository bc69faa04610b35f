//go:build !testhooks

package main

import "github.com/windrow-dev/windrow/node"

// parts replaces nothing: the node uses the real machine.
func parts() node.Parts { return node.Parts{} }
