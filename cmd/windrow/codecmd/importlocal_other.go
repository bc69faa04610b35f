//go:build !linux && !darwin

package codecmd

import (
	"context"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
)

func (g *Group) readProject(context.Context, string) (*projectReport, error) {
	return nil, cli.Usagef("this command needs Linux or macOS: upload the project to a node with windrow push PATH, which also lists what is wrong")
}
