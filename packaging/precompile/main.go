// Command precompile compiles the language runtimes as a node on this machine would, and prints the archive
// that a release embeds in windrowd.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/runtime/language"
	"github.com/windrow-dev/windrow/runtime/sandbox/self"
)

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "precompile:", err)
		os.Exit(1)
	}
}

func run() error {
	program, err := os.Executable()
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "windrow-precompile-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // it is temporary
	h, err := host.New(host.Config{Executable: program, SandboxArgs: []string{self.RunArg}, CompileArgs: []string{self.CompileArg}, CacheDir: dir})
	if err != nil {
		return err
	}
	return errors.Join(h.Precompile(os.Stdout, language.Names()), h.Close(context.Background()))
}
