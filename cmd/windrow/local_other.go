//go:build !linux && !darwin

package main

import (
	"context"

	"github.com/windrow-dev/windrow/sdk/wire"
)

func (a *app) readProject(context.Context, string) (*projectReport, error) {
	return nil, usagef("this command needs Linux or macOS: upload the project to a node with windrow push PATH, which also lists what is wrong")
}

func (a *app) runLocal(context.Context, *localRun) error {
	return usagef("--local needs Linux or macOS: upload the module to a node with windrow push PATH")
}

func uploadLocally(context.Context, *code, string) (*wire.Module, error) {
	return nil, usagef("without a node, this command needs Linux or macOS: name one with --server")
}

func replay(context.Context, *app, string) error {
	return usagef("this command needs Linux or macOS: run the task in your own Python with windrow task debug")
}
