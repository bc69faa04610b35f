package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"runtime"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/api/nodes"
	"github.com/windrow-dev/windrow/node/doctor"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/runtime/language"
	"github.com/windrow-dev/windrow/runtime/sandbox/self"
	"github.com/windrow-dev/windrow/runtime/upload"
	"github.com/windrow-dev/windrow/runtime/worker"
)

// Sandboxes compiles modules and runs attempts. *host.Host implements it with processes.
type Sandboxes interface {
	worker.Host
	upload.Host
	// Layers returns the names of the active layers of isolation.
	Layers() []string
	// PrepareLanguage compiles a language runtime before its first use.
	PrepareLanguage(ctx context.Context, name string) error
	Close(ctx context.Context) error
}

// openedHost is the result of beginHost.
type openedHost struct {
	host Sandboxes
	err  error
}

// checkEngine refuses a program that was built without our patches for wazero, unless the operator allows it.
func (n *Node) checkEngine(context.Context) error {
	return checkPatches(n.hasPatches(), n.cfg.AllowWeakSandbox, n.log)
}

func (n *Node) hasPatches() bool { return self.Patched() || n.parts.Sandboxes != nil }

func checkPatches(patched, allowed bool, log *slog.Logger) error {
	if patched {
		return nil
	}
	if !allowed {
		return errors.New("this binary was built without Windrow's patches for wazero, so tasks can compute wrong results: " +
			"build it with make build. To use it anyway for development, start it with --allow-weak-sandbox")
	}
	log.Warn("this binary lacks Windrow's patches for wazero, so tasks can compute wrong results", "fix", "build it with make build")
	return nil
}

// beginHost starts the host of the sandboxes while the other parts open, because it
// takes half of the time of a start.
func (n *Node) beginHost(context.Context) error {
	program, err := os.Executable()
	if err != nil {
		return fmt.Errorf("find this executable: %w", err)
	}
	opened := make(chan openedHost, 1)
	n.run(func() {
		if n.parts.Sandboxes != nil {
			opened <- openedHost{host: n.parts.Sandboxes}
			return
		}
		h, err := host.New(host.Config{
			Executable: cmp.Or(n.parts.SandboxProgram, program), SandboxArgs: []string{self.RunArg}, CompileArgs: []string{self.CompileArg},
			CacheDir: n.folder.Path("compiled"), Concurrency: n.cfg.concurrency(), Memory: n.cfg.sandboxMemory(),
			HandBack: handBack, CompileLimits: n.cfg.ModuleLimits, CheckDisk: n.disk.CheckSpace, Logger: n.log, ShareCode: n.parts.ShareCode,
			Language: n.parts.Language, Precompiled: n.cfg.Precompiled, FetchSDK: n.readBlob,
			// Without tokens, everybody can use every namespace. A worker node does not know yet whether its servers have them.
			OwnBases: n.cfg.Auth != "off" || n.cfg.Role == RoleWorker,
		})
		opened <- openedHost{h, err}
	})
	n.opening = opened
	n.onClose("starting sandboxes", func() error {
		if n.host != nil {
			return nil
		}
		if o := <-opened; o.err == nil {
			return o.host.Close(context.Background())
		}
		return nil
	})
	return nil
}

// awaitHost waits for the host that beginHost has started.
func (n *Node) awaitHost(context.Context) error {
	o := <-n.opening
	if o.err != nil {
		n.opening <- o
		return fmt.Errorf("start sandboxes: %w", o.err)
	}
	n.host = o.host
	n.onCloseWithin("sandboxes", n.host.Close)
	n.log.Info("sandboxes", "layers", n.host.Layers())
	n.missing = missingLayers(n.host.Layers(), n.hasPatches())
	if len(n.missing) == 0 {
		return nil
	}
	if err := checkSandboxLayers(n.missing, runtime.GOOS, n.cfg.AllowWeakSandbox); err != nil {
		return err
	}
	n.log.Warn("the sandbox is weak: fewer barriers stop a task that breaks out of its WebAssembly engine. Run only trusted modules",
		"missing_layers", n.missing)
	return nil
}

// prepareLanguages compiles the common language runtimes in the background, with a low
// priority. It takes some seconds at the first start of a node.
func (n *Node) prepareLanguages(context.Context) error {
	if !n.cfg.PrepareLanguages {
		return nil
	}
	n.run(func() {
		for _, name := range language.Names() {
			err := n.host.PrepareLanguage(context.Background(), name) // it ends when the host closes
			if errors.Is(err, host.ErrClosed) {
				return
			}
			if err != nil {
				n.log.Warn("failed to prepare a language; the next push of such a module tries again", "language", name, "err", err)
			}
		}
	})
	return nil
}

// essentialLayers protect the files and the kernel of this machine from a guest that has
// escaped from its engine.
var essentialLayers = []string{"landlock", "seccomp"}

// missingLayers returns the essential layers that are not active. Our patches for the engine count as one.
func missingLayers(held []string, patched bool) []string {
	missing := slices.DeleteFunc(slices.Clone(essentialLayers), func(l string) bool { return slices.Contains(held, l) })
	if !patched {
		missing = append(missing, doctor.EnginePatches)
	}
	return missing
}

// checkSandboxLayers refuses sandboxes without the essential layers, unless the operator
// allows them. Only Linux has these layers. Other systems are for development.
func checkSandboxLayers(missing []string, system string, allowed bool) error {
	if allowed || system != "linux" {
		return nil
	}
	return fmt.Errorf("the sandbox lacks %s: this needs Linux 5.13 or newer, a container runtime that permits it, "+
		"and a windrowd built with CGO_ENABLED=0. To run trusted modules anyway, start windrowd with --allow-weak-sandbox",
		strings.Join(missing, " and "))
}

// missingLabel returns the label with the worker's missing layers.
func (n *Node) missingLabel() []string {
	if len(n.missing) == 0 {
		return nil
	}
	return []string{nodes.MissingLayersLabel + strings.Join(n.missing, "+")}
}
