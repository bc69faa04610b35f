package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/runtime/source/wheel"
)

func wheelCommand(a *app) *cobra.Command {
	cmd := group(&cobra.Command{
		Use:     "wheel",
		Short:   "Build Python packages with compiled code for the sandbox",
		Example: "  windrow module wheel build ujson==5.11.0",
	})
	cmd.AddCommand(&cobra.Command{
		Use:   "build PACKAGE",
		Short: "Build a wheel from a source archive",
		Long: `Build a Python package for WebAssembly, keep the wheel in your cache, and print its path.
PACKAGE is a requirement, or the path of a source archive. windrow push then uses the wheel.

The build runs the package's code on this machine, outside any sandbox. It needs Linux,
and micromamba, mamba or conda, with which it installs its compilers in your cache.`,
		Example: "  windrow module wheel build ujson==5.11.0\n  windrow module wheel build dist/geometry-1.0.tar.gz",
		Args:    want(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			file, err := wheel.DefaultStore().Build(cmd.Context(), args[0], a.errs)
			switch {
			case cmd.Context().Err() != nil:
				return cmd.Context().Err()
			case err != nil:
				return &sourceError{err: err}
			case a.json():
				return a.printJSON(file)
			}
			_, err = fmt.Fprintln(a.out, file.Path)
			return err
		},
	})
	return cmd
}
