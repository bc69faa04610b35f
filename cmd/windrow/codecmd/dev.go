package codecmd

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/callargs"
	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/loader"
	"github.com/windrow-dev/windrow/cmd/windrow/project"
	"github.com/windrow-dev/windrow/cmd/windrow/project/fileset"
	"github.com/windrow-dev/windrow/cmd/windrow/taskcmd"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// devSession builds, uploads and runs a module after every change in its
// folder.
type devSession struct {
	group      *Group
	path, name string
	call       func() (wire.Call, error) // nil if no task should run
	files      callargs.Files            // of that call
	access     accessFlags
	logs, raw  bool
	noBrowser  bool
	log        *moduleLog // nil with --once, or without logs
	client     *windrow.Client
	version    uint32 // last uploaded version
	lookAgain  time.Duration
	buildPlace string
}

// DevCommand returns the command "dev".
func (g *Group) DevCommand() *cobra.Command {
	d := &devSession{group: g, lookAgain: 300 * time.Millisecond}
	var flags callargs.Flags
	var task string
	var once bool
	cmd := &cobra.Command{
		Use:   "dev [PATH]",
		Short: "Start a local node and upload your code whenever it changes",
		Long: `Upload the code in a folder or file as a new version and, with --task, run one of its tasks.
Repeat this whenever a file changes, until you interrupt the command. Python and JavaScript
are packaged as in "windrow push", and other languages are compiled.

If no local node is running, the command starts one, with its data in ./windrow-data. It
opens the web UI, and shows what the module's tasks print.

A Go module that uses the SDK is built as a reactor, any other Go program as a
command. Any other folder is built by its build.sh, which gets the output file as its
argument, or else by Cargo. After an error, the command waits for the next change. With
--once, build and run once, and exit like task run.`,
		Example: `  windrow dev job.py
  windrow dev --task greet --input '{"name": "you"}'
  windrow dev job.py --task price --kwarg item=tea
  windrow dev jobs/mail --once --task render --arg '"Ada"'`,
		Args: cli.ArgCount(0, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := d.place(args); err != nil {
				return err
			}
			switch {
			case flags.Input == "-" || flags.Raw == "-":
				return cli.Usagef("standard input can be read only once: pass --input or --raw a value or @FILE")
			case task != "":
				d.files = flags.Files
				d.call = func() (wire.Call, error) {
					return flags.Call(d.name+"."+strings.TrimPrefix(task, d.name+"."), g.app.In)
				}
				if _, err := d.call(); err != nil {
					return err
				}
			default:
				if err := flags.Refuse(g.app.In, "name it with --task"); err != nil {
					return err
				}
			}
			return d.start(cmd.Context(), once)
		},
	}
	cmd.Flags().StringVar(&d.name, "name", "", "`NAME` of the module (default: the name of the project, folder or file)")
	cmd.Flags().StringVar(&task, "task", "", "run this `TASK` of the module after each upload")
	d.access.add(cmd)
	cmd.Flags().BoolVar(&once, "once", false, "build, upload and run once")
	cmd.Flags().BoolVar(&d.noBrowser, "no-browser", false, "do not open the web UI")
	cmd.Flags().BoolVar(&d.logs, "logs", true, "print the logs of the module's tasks to stderr")
	cmd.Flags().BoolVarP(&d.raw, "raw-output", "r", false, "print a string result without quotes")
	g.app.Packages.Add(cmd)
	callargs.AddFlags(g.app, cmd, &flags)
	return cmd
}

// place finds the code and determines the module's name.
func (d *devSession) place(args []string) error {
	d.path = "."
	if len(args) > 0 {
		d.path = args[0]
	}
	dir, entry := project.CeleryApp(d.path)
	switch info, err := os.Stat(dir); {
	case err != nil:
		return cli.AsUsage(err)
	case entry == "" && info.IsDir() && !loader.NeedsCompiler(d.path) && !loader.HoldsScripts(d.path):
		return cli.Usagef("no source code in %s: create a project with `windrow init NAME`, or upload a built module with `windrow push FILE`", d.path)
	}
	if d.name == "" {
		d.name = loader.ModuleName(d.path)
		if folder := filepath.Dir(d.path); filepath.Ext(d.path) == ".py" && loader.HasFile(folder, "pyproject.toml") && loader.ModuleName(folder) != d.name {
			d.say("this uploads only the file, as module %s. For the project %s with its dependencies, which delay() calls, use: windrow dev %s",
				d.name, loader.ModuleName(folder), folder)
		}
	}
	if !cli.ModuleNamePattern.MatchString(d.name) {
		return cli.Usagef("%q is not a valid module name: set one with --name", d.name)
	}
	return nil
}

func (d *devSession) start(ctx context.Context, once bool) (err error) {
	if address, free := d.group.freeLocalAddress(ctx); free {
		stop, err := d.group.startNode(ctx, address)
		if err != nil {
			return err
		}
		defer stop()
	}
	d.client, err = d.group.app.Connect()
	if err != nil {
		return err
	}
	d.buildPlace, err = os.MkdirTemp("", "windrow-dev")
	if err != nil {
		return fmt.Errorf("create a temporary build folder: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(d.buildPlace)) }()
	if once {
		return d.round(ctx)
	}
	if d.logs {
		d.log = &moduleLog{group: d.group, client: d.client}
		d.log.start(ctx)
		defer d.log.work.Wait()
	}
	d.say("the web UI is at %s", d.group.serverOf())
	if d.group.app.ErrScreen.Terminal && !d.noBrowser {
		cli.OpenBrowser(ctx, d.group.serverOf())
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
			d.group.app.Exit(ctx, err)
		}
		if round.Err() == nil {
			d.say("waiting for changes in %s; press Ctrl-C to stop", d.path)
		}
		<-changed
		cancel()
	}
}

func (d *devSession) say(format string, args ...any) { d.group.app.Note(fmt.Sprintf(format, args...)) }

// round builds and uploads the module, and runs the task.
func (d *devSession) round(ctx context.Context) error {
	begun := time.Now()
	c, err := loader.Open(ctx, d.group.app, d.path, loader.Options{BuildIn: d.buildPlace})
	if err != nil {
		return err
	}
	defer c.Close()
	built := time.Since(begun)
	m, created, err := loader.Upload(ctx, d.group.app, d.client, c, d.name, d.access.options()...)
	if err != nil {
		return err
	}
	d.group.warnOfChanges(m)
	what := "is"
	if !created {
		what = "is still"
	}
	d.say("%s %s version %d (%s, built in %s): %s", m.Name, what, m.Version, terminal.Size(m.Size), terminal.Span(built), taskList(m))
	if d.log != nil {
		d.log.add(m)
	}
	first := d.version == 0
	d.version = m.Version
	if d.call == nil {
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
	call.Files, err = d.files.Upload(ctx, d.group.app)
	if err != nil {
		return err
	}
	s, err := d.client.Tasks.Submit(ctx, call)
	if err != nil {
		return err
	}
	err = taskcmd.Await(ctx, d.group.app, d.client, s.ID, cli.Delivery{Logs: d.logs && d.log == nil, Raw: d.raw, Stdout: call.Output == "file"})
	var waiting *cli.WaitError
	if errors.As(err, &waiting) && ctx.Err() != nil {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), revokeTime)
		defer cancel()
		_, rerr := d.client.Tasks.Revoke(ctx, s.ID, true)
		if rerr == nil || windrow.IsConflict(rerr) { // a conflict means that the task has already ended
			return waiting.Err
		}
	}
	return err
}

// watched returns a function for the current state of the code: that of a folder,
// or of a file with the files that it imports.
func (d *devSession) watched(ctx context.Context) func() map[string]stamp {
	dir, _ := project.CeleryApp(d.path)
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

// moduleLog prints the logs and failures of a module's tasks, whoever has started them.
type moduleLog struct {
	group  *Group
	client *windrow.Client
	tasks  sync.Map // the names of the module's tasks
	work   sync.WaitGroup
	output sync.Mutex
}

// maxFollowed limits the logs that are open at the same time. Further ones wait.
const maxFollowed = 32

// add notes the tasks of a version.
func (l *moduleLog) add(m *wire.Module) {
	for i := range m.Tasks {
		l.tasks.Store(m.Tasks[i].CallName(m.Name), true)
	}
}

// start follows the tasks that begin from now on, until ctx ends. Wait for l.work then.
func (l *moduleLog) start(ctx context.Context) {
	l.work.Go(func() {
		slots, seen := make(chan struct{}, maxFollowed), map[string]bool{}
		for e, err := range l.client.Events(ctx, windrow.EventFilter{Types: []string{"task.received"}}) {
			if _, own := l.tasks.Load(e.Task); err != nil || !own || seen[e.TaskID] { // the stream continues after an interruption
				continue
			}
			seen[e.TaskID] = true
			l.work.Go(func() {
				slots <- struct{}{}
				defer func() { <-slots }()
				if err := l.follow(ctx, &e); err != nil && ctx.Err() == nil {
					l.print(&e, "the log has ended early: "+err.Error())
				}
			})
		}
	})
}

// follow prints the log of a task, and its error.
func (l *moduleLog) follow(ctx context.Context, e *wire.Event) error {
	log, err := l.client.Tasks.Logs(ctx, e.TaskID, windrow.LogOptions{Follow: true})
	if err != nil {
		return err
	}
	defer log.Close()
	for lines := bufio.NewReader(log); err == nil; {
		var line string
		if line, err = lines.ReadString('\n'); line != "" {
			l.print(e, strings.TrimSuffix(line, "\n"))
		}
	}
	if !errors.Is(err, io.EOF) {
		return err
	}
	t, err := l.client.Tasks.Get(ctx, e.TaskID)
	if err == nil && t.State == wire.StateFailure && t.Error != nil {
		l.print(e, "failed: "+t.Error.Type+": "+t.Error.Message)
	}
	return err
}

func (l *moduleLog) print(e *wire.Event, line string) {
	l.output.Lock()
	defer l.output.Unlock()
	fmt.Fprintf(l.group.app.Err, "%s %s | %s\n", terminal.Clean(e.Task), l.group.app.ID(e.TaskID), terminal.CleanLines(line))
}

// serverOf returns the URL of the first node that the command line uses.
func (g *Group) serverOf() string {
	if len(g.app.Servers) == 0 {
		return windrow.DefaultServer
	}
	return g.app.Servers[0]
}

// freeLocalAddress returns the address of the only server if that is on this machine, and nothing listens there.
func (g *Group) freeLocalAddress(ctx context.Context) (netip.AddrPort, bool) {
	host := strings.TrimSuffix(strings.TrimPrefix(g.serverOf(), "http://"), "/")
	address, err := netip.ParseAddrPort(strings.Replace(host, "localhost:", "127.0.0.1:", 1))
	if err != nil || len(g.app.Servers) > 1 || !address.Addr().IsLoopback() {
		return address, false
	}
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address.String())
	if err == nil {
		_ = conn.Close() // nothing was sent
	}
	return address, errors.Is(err, syscall.ECONNREFUSED)
}

// nodeProgram returns the path of windrowd: beside this program, or else in the PATH.
func nodeProgram() (string, error) {
	self, err := os.Executable()
	if err == nil {
		self, err = filepath.EvalSymlinks(self)
	}
	if path, missing := exec.LookPath(filepath.Join(filepath.Dir(self), "windrowd")); err == nil && missing == nil {
		return path, nil
	}
	return exec.LookPath("windrowd")
}

// Settings of the node that windrow dev starts.
const (
	raftPortOffset = 10 // from the HTTP port, as in the defaults of windrowd
	nodeStopTime   = 5 * time.Second
)

// startNode starts windrowd with its data in the current folder, and waits until it is ready. stop ends it.
func (g *Group) startNode(ctx context.Context, address netip.AddrPort) (stop func(), err error) {
	program, err := nodeProgram()
	if err != nil {
		return nil, cli.Usagef("no node is running at %s, and windrowd is not installed: put it beside windrow, or set WINDROW_SERVER", address)
	}
	running, cancel := context.WithCancel(context.WithoutCancel(ctx))
	raft := cmp.Or(os.Getenv("WINDROW_RAFT_ADDR"), netip.AddrPortFrom(address.Addr(), address.Port()+raftPortOffset).String())
	//nolint:gosec // the user's own environment gives one argument, and no shell reads it
	node := exec.CommandContext(running, program, "--data-dir", fileset.NodeData, "--log-level", "warn", "--drain-timeout", "1s",
		"--http-addr", address.String(), "--raft-addr", raft)
	node.Stderr, node.WaitDelay = g.app.Err, nodeStopTime
	node.Cancel = func() error { return node.Process.Signal(syscall.SIGTERM) }
	if err := node.Start(); err != nil {
		cancel()
		return nil, fmt.Errorf("start a node: %w", err)
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_ = node.Wait() // it has printed the reason
	}()
	stop = func() { cancel(); <-ended }
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for !isReady(ctx, address) {
		select {
		case <-tick.C:
		case <-ended:
			stop()
			return nil, cli.Usagef("the node failed to start: fix the error above, or choose " +
				"other ports with --server http://127.0.0.1:PORT and WINDROW_RAFT_ADDR")
		case <-ctx.Done():
			stop()
			return nil, ctx.Err()
		}
	}
	_ = os.WriteFile(filepath.Join(fileset.NodeData, ".gitignore"), []byte("*\n"), 0o600) // the node works without it
	g.app.Note("started a node with its data in ./" + fileset.NodeData + ". It stops with this command")
	g.app.Note("the node also listens on " + raft + ". If you need that port, set WINDROW_RAFT_ADDR to another address")
	return stop, nil
}

func isReady(ctx context.Context, address netip.AddrPort) bool {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address.String()+"/readyz", nil)
	if err != nil {
		return false
	}
	req.Close = true
	resp, err := http.DefaultClient.Do(req)
	return err == nil && resp.Body.Close() == nil && resp.StatusCode == http.StatusOK
}

// stamp identifies one state of a file.
type stamp struct {
	size int64
	at   time.Time
}

// snapshot returns the state of every file in a folder that can affect the
// build. It ignores hidden files and the results of builds.
func snapshot(dir string) map[string]stamp {
	seen := map[string]stamp{}
	// A file that disappears in the meantime is a change, which the next
	// snapshot shows.
	_ = filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		name := filepath.Base(path)
		isDotFile := strings.HasPrefix(name, ".") && name != ".airflowignore"
		isGenerated := name == "node_modules" || name == "__pycache__" || name == fileset.NodeData
		isOfCargo := (name == "target" || name == "Cargo.lock") && loader.HasFile(filepath.Dir(path), "Cargo.toml")
		hidden := path != dir && (isDotFile || isGenerated || isOfCargo)
		switch {
		case err != nil:
			return nil //nolint:nilerr // see above
		case e.IsDir() && (hidden || loader.HasFile(path, "pyvenv.cfg")):
			return filepath.SkipDir
		case e.IsDir() || hidden || strings.HasSuffix(name, ".wasm") || strings.HasSuffix(name, "~"):
			return nil
		}
		if info, err := e.Info(); err == nil {
			seen[path] = stamp{info.Size(), info.ModTime()}
		}
		return nil
	})
	return seen
}

func same(a, b map[string]stamp) bool { return maps.Equal(a, b) }
