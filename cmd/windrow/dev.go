package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/project"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// devSession builds, uploads and runs a module after every change in its
// folder.
type devSession struct {
	a          *app
	path, name string
	call       func() (wire.Call, error) // nil if no task should run
	logs, raw  bool
	noBrowser  bool
	log        *moduleLog // nil with --once, or without logs
	client     *windrow.Client
	version    uint32 // last uploaded version
	lookAgain  time.Duration
	buildPlace string
}

func devCommand(a *app) *cobra.Command {
	d := &devSession{a: a, lookAgain: 300 * time.Millisecond}
	var flags callFlags
	var task string
	var once bool
	cmd := &cobra.Command{
		Use:   "dev [PATH]",
		Short: "Start a node, upload code whenever it changes, and show its logs",
		Long: `Upload the code in a folder or file as a new version and, with --task, run one of its
tasks. Repeat this whenever a file changes, until you interrupt the command. Python and
JavaScript code is packed as by windrow push, other code is compiled.

If no node runs at the local address, the command starts one, with its data in
./windrow-data. It opens the web UI, and shows what the module's tasks print.

A Go module that uses the SDK is built as a reactor, any other Go program as a
command. A folder without a Go program is built by its build.sh, which gets the output
file as its argument. After an error, the command waits for the next change. With
--once, build and run once, and exit like task run.`,
		Example: `  windrow dev job.py
  windrow dev --task greet --input '{"name": "you"}'
  windrow dev job.py --task price --kwarg item=tea
  windrow dev jobs/mail --once --task render --arg '"Ada"'`,
		Args: want(0, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := d.place(args); err != nil {
				return err
			}
			switch {
			case flags.input == "-" || flags.raw == "-":
				return usagef("standard input can be read only once: pass --input or --raw a value or @FILE")
			case task != "":
				d.call = func() (wire.Call, error) {
					return flags.call(d.name+"."+strings.TrimPrefix(task, d.name+"."), cmd.Flags(), a.in)
				}
				if _, err := d.call(); err != nil {
					return err
				}
			default:
				if err := flags.refuse(cmd, "name it with --task"); err != nil {
					return err
				}
			}
			return d.start(cmd.Context(), once)
		},
	}
	cmd.Flags().StringVar(&d.name, "name", "", "`NAME` of the module (default that of the project, folder or file)")
	cmd.Flags().StringVar(&task, "task", "", "run this `TASK` of the module after each upload")
	cmd.Flags().BoolVar(&once, "once", false, "build, upload and run once")
	a.addCallFlags(cmd, &flags)
	cmd.Flags().BoolVar(&d.noBrowser, "no-browser", false, "do not open the web UI")
	cmd.Flags().BoolVar(&d.logs, "logs", true, "print the logs of the module's tasks to stderr")
	cmd.Flags().BoolVarP(&d.raw, "raw-output", "r", false, "print a string result without quotes")
	a.packages.add(cmd)
	return cmd
}

// place finds the code and determines the module's name.
func (d *devSession) place(args []string) error {
	d.path = "."
	if len(args) > 0 {
		d.path = args[0]
	}
	dir, entry := celeryApp(d.path)
	switch info, err := os.Stat(dir); {
	case err != nil:
		return asUsage(err)
	case entry == "" && info.IsDir() && !needsCompiler(d.path) && !holdsScripts(d.path):
		return usagef("no source code in %s: create a project with `windrow init NAME`, or upload a built module with `windrow push FILE`", d.path)
	}
	if d.name == "" {
		d.name = moduleName(d.path)
		if folder := filepath.Dir(d.path); filepath.Ext(d.path) == ".py" && holds(folder, "pyproject.toml") && moduleName(folder) != d.name {
			d.say("this uploads only the file, as module %s. For the project %s with its dependencies, which delay() calls, use: windrow dev %s",
				d.name, moduleName(folder), folder)
		}
	}
	if !moduleNamePattern.MatchString(d.name) {
		return usagef("%q is not a valid module name: set one with --name", d.name)
	}
	return nil
}

// globText escapes a path for use in a Glob pattern.
func globText(path string) string {
	return strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`).Replace(path)
}

func (d *devSession) start(ctx context.Context, once bool) (err error) {
	if address, free := freeLocalAddress(ctx, d.a); free {
		stop, err := startNode(ctx, d.a, address)
		if err != nil {
			return err
		}
		defer stop()
	}
	if d.client, err = d.a.connect(); err != nil {
		return err
	}
	if d.buildPlace, err = os.MkdirTemp("", "windrow-dev"); err != nil {
		return fmt.Errorf("create a temporary build folder: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(d.buildPlace)) }()
	if once {
		return d.round(ctx)
	}
	if d.logs {
		d.log = &moduleLog{a: d.a, client: d.client}
		d.log.start(ctx)
		defer d.log.work.Wait()
	}
	if d.say("the web UI is at %s", serverOf(d.a)); d.a.errScreen.terminal && !d.noBrowser {
		openBrowser(ctx, serverOf(d.a))
	}
	d.repeat(ctx)
	return nil // interrupting the command is the normal way to end it
}

// repeat starts a round after each change, until ctx ends.
func (d *devSession) repeat(ctx context.Context) {
	for ctx.Err() == nil {
		watch := d.watched(ctx)
		seen := watch()
		round, cancel := context.WithCancel(ctx)
		changed := make(chan struct{})
		go func() {
			defer close(changed)
			d.awaitChange(ctx, watch, seen)
			cancel()
		}()
		if err := d.round(round); err != nil && round.Err() == nil {
			d.a.exit(ctx, err)
		}
		if round.Err() == nil {
			d.say("waiting for changes in %s; press Ctrl-C to stop", d.path)
		}
		<-changed
		cancel()
	}
}

func (d *devSession) say(format string, args ...any) { d.a.note(fmt.Sprintf(format, args...)) }

// round builds and uploads the module, and runs the task.
func (d *devSession) round(ctx context.Context) error {
	begun := time.Now()
	c, err := d.a.openCode(ctx, d.path, codeOptions{buildIn: d.buildPlace})
	if err != nil {
		return err
	}
	defer c.close()
	built := time.Since(begun)
	m, created, err := d.a.upload(ctx, d.client, c, d.name)
	if err != nil {
		return err
	}
	warnOfChanges(d.a, m)
	what := "is"
	if !created {
		what = "is still"
	}
	d.say("%s %s version %d (%s, built in %s): %s", m.Name, what, m.Version, size(m.Size), span(built), taskList(m))
	if d.log != nil {
		d.log.add(m)
	}
	first := d.version == 0
	if d.version = m.Version; d.call == nil {
		if first {
			d.say("try: %s", strings.Join(firstCommands(ctx, d.client, m), "; "))
		}
		return nil
	}
	return d.try(ctx)
}

// revokeTime limits how long revoking a task of the old code can take.
const revokeTime = 2 * time.Second

// try runs the task in the uploaded version. A change in the folder stops it,
// because the result of the old code is no longer useful.
func (d *devSession) try(ctx context.Context) error {
	call, err := d.call()
	if err != nil {
		return err
	}
	if call.Version == 0 {
		call.Version = int(d.version)
	}
	s, err := d.client.Tasks.Submit(ctx, call)
	if err != nil {
		return err
	}
	err = d.a.await(ctx, d.client, s.ID, d.logs && d.log == nil, d.raw)
	var waiting *waitError
	if errors.As(err, &waiting) && ctx.Err() != nil {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), revokeTime)
		defer cancel()
		_, rerr := d.client.Tasks.Revoke(ctx, s.ID, true)
		if rerr == nil || windrow.IsConflict(rerr) { // a conflict means that the task has already ended
			return waiting.err
		}
	}
	return err
}

// buildFailed reports that the build failed. The compiler has already printed
// the reason.
type buildFailed struct{ dir string }

// Report returns the exit code and the message for the user.
func (e *buildFailed) Report() exitReport {
	return exitReport{code: exitUsage, summary: e.Error(), details: []string{"See the compiler output above."}}
}

func (e *buildFailed) Error() string { return "the module in " + e.dir + " does not build" }

// watched returns a function for the current state of the code: that of a folder,
// or of a file with the files that it imports.
func (d *devSession) watched(ctx context.Context) func() map[string]stamp {
	dir, _ := celeryApp(d.path)
	if info, err := os.Stat(dir); err == nil && info.IsDir() {
		return func() map[string]stamp { return snapshot(dir) }
	}
	files := project.FilesOf(ctx, d.path)
	return func() map[string]stamp {
		seen := map[string]stamp{}
		for _, file := range files {
			if info, err := os.Stat(file); err == nil {
				seen[file] = stamp{info.Size(), info.ModTime()}
			}
		}
		return seen
	}
}

// awaitChange returns when the code has changed and then stayed the same for
// a moment, or when ctx is done.
func (d *devSession) awaitChange(ctx context.Context, watch func() map[string]stamp, seen map[string]stamp) {
	tick := time.NewTicker(d.lookAgain)
	defer tick.Stop()
	last := seen
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		now := watch()
		if !same(now, seen) && same(now, last) {
			return
		}
		last = now
	}
}
