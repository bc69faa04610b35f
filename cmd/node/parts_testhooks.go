//go:build testhooks

package main

import (
	"os"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/node"
	"github.com/windrow-dev/windrow/internal/testnode/compiled"
)

// parts lets tests change the node with environment variables. Only package testnode builds this file.
func parts() node.Parts {
	panics, ignored := os.Getenv("WINDROW_TEST_PANIC_AT"), os.Getenv("WINDROW_TEST_IGNORE") // names of documents
	return node.Parts{
		ShareCode: compiled.Cache(os.Getenv("WINDROW_TEST_COMPILED")).Share,
		CommandFault: func(c command.Command) (ignore bool) {
			d, ok := c.(*command.PutDocument)
			if !ok || d.Name == "" {
				return false
			}
			if d.Name == panics {
				panic("a fault for a test")
			}
			return d.Name == ignored
		},
	}
}
