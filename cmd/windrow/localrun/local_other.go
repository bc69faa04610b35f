//go:build !linux && !darwin

package localrun

import (
	"context"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/loader"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Upload fails, because this system has no sandbox.
func Upload(context.Context, *loader.Code, string) (*wire.Module, []byte, error) {
	return nil, nil, cli.Usagef("a check without a node needs Linux or macOS: use windrow push --dry-run, and name a node with --server")
}

// Replay fails, because this system has no sandbox.
func Replay(context.Context, *cli.App, string) error {
	return cli.Usagef("this command needs Linux or macOS: run the task in your own Python with --live")
}
