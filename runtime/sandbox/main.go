// Package sandbox runs inside a sandbox process. It runs attempts of one module,
// in sequence and with fresh state. No other package
// uses wazero. Package runtime/host starts the process and communicates with it
// through runtime/frame. The process has no credentials of the node, and opens nothing
// after it has loaded its module. The guest can only access its own memory.
package sandbox

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"slices"
	"syscall"
	"time"

	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/runtime/wasm"
)

// SkipPageScan makes Main work as on kernels before Linux 6.7, which cannot list the
// pages that a guest has written. It is for tests.
const SkipPageScan = "page_scan"

// SkipGuardPages makes Main and CompileMain work as on systems without guard pages. It is for tests.
const SkipGuardPages = "guard_pages"

// Main is the main function of a run child, which the executable calls for a
// hidden argument of the host. It returns the exit code. Tests can skip
// protection layers by name.
func Main(skip ...string) int {
	pages := openPages(!slices.Contains(skip, SkipPageScan))
	layers := hardenBeforeLoad(skip, frame.FDRunEnd)
	pipe, out, err := pipes()
	if err != nil {
		return fatal(err)
	}
	r := frame.NewReader(pipe, false)
	kind, body, err := r.Next(frame.MaxFrame)
	if err != nil || kind != frame.KindLoad {
		return fatal(fmt.Errorf("read the first frame: kind %d, %w", kind, err))
	}
	load, err := frame.DecodeLoad(body)
	if err != nil {
		return fatal(err)
	}
	in := &parentReader{r: r}
	run, err := prepare(&load, in, out, pages, canGuard(skip))
	if isShortage(err) {
		return fatal(err)
	}
	if err != nil { // the parent compiles the module again
		_ = out.say(frame.KindFailed, func(b []byte) []byte { return frame.AppendFailed(b, readable(err), failedLibraries(err)...) })
		return 1
	}
	layers = append(layers, hardenAfterLoad(skip, load.Slack)...)
	ready := frame.Ready{Layers: layers}
	if err := out.say(frame.KindReady, ready.Append); err != nil {
		return 1
	}
	if load.Probe {
		return 0
	}
	return serve(in, run, out)
}

// isShortage reports whether the system lacks memory, files or threads. The
// compiled code is then not at fault.
func isShortage(err error) bool {
	return slices.ContainsFunc([]error{syscall.ENOMEM, syscall.EAGAIN, syscall.EMFILE, syscall.ENFILE},
		func(errno error) bool { return errors.Is(err, errno) })
}

// pipes opens the pipes that the parent passed as descriptors.
func pipes() (orders io.Reader, out *parentWriter, err error) {
	for _, fd := range []int{frame.FDToChild, frame.FDFromChild} {
		if err := syscall.SetNonblock(fd, true); err != nil {
			return nil, nil, fmt.Errorf("descriptor %d: %w", fd, err)
		}
	}
	in := quickReader{os.NewFile(frame.FDToChild, "orders"), frame.FDToChild}
	return in, newParentWriter(os.NewFile(frame.FDFromChild, "answers")), nil
}

// prepare loads the module. It must run before access to files is blocked.
func prepare(load *frame.Load, in *parentReader, out *parentWriter, pages *pages, guarded bool) (*runner, error) {
	if load.Probe {
		return nil, nil
	}
	page, err := frame.MapStatusPage(frame.FDStatusPage)
	if err != nil {
		return nil, err
	}
	module := os.NewFile(frame.FDModule, "module")
	outline, err := readAll(module)
	if err != nil {
		return nil, fmt.Errorf("read the module: %w", err)
	}
	ctx := context.Background()
	dir := directoryPath(frame.FDCache)
	e, err := loadEngine(ctx, outline, dir, guarded)
	if err != nil {
		return nil, err
	}
	if e.program != nil { // the parent has not seen its code
		load.Reusable = e.program.Reusable
	}
	if !load.Script && (!load.Reactor || !load.Reusable || pages.reserve() != nil) {
		pages.close()
		pages = nil
	}
	run, err := newRunner(ctx, e, load, page, out, pages)
	if err != nil {
		return nil, err
	}
	run.in, in.useImage = in, run.useImage
	_ = module.Close() // all three were only read; the page stays mapped
	_ = syscall.Close(frame.FDCache)
	_ = syscall.Close(frame.FDStatusPage)
	run.stop.start()
	disableCollector()
	return run, nil
}

// loadEngine loads the compiled code of a module and of its libraries from its directory. The code is
// missing there after an upgrade of the engine, or for another processor.
func loadEngine(ctx context.Context, outline []byte, dir string, guarded bool) (*engine, error) {
	before, err := codeFiles(dir)
	if err != nil {
		return nil, err
	}
	e, err := newEngine(ctx, wasm.StoredOutline(outline), engineOptions{cacheDir: dir, guarded: guarded, cachedOnly: true})
	if err != nil {
		return nil, err
	}
	if err := e.loadProgram(dir); err != nil {
		return nil, err
	}
	if err := e.loadLibraries(ctx, dir); err != nil {
		return nil, err
	}
	// If it was missing, an engine without our patches has compiled an outline, which has no code.
	if now, err := codeFiles(dir); err != nil || len(before) == 0 || !slices.Equal(now, before) {
		return nil, errors.New("the module was compiled for another engine or processor")
	}
	return e, nil
}

// readAll reads a file of known size into a single buffer.
func readAll(f *os.File) ([]byte, error) {
	st, err := f.Stat()
	if err != nil {
		return nil, err
	}
	b := make([]byte, st.Size())
	_, err = io.ReadFull(f, b)
	return b, err
}

// serve runs attempts until the parent closes the pipe.
func serve(in *parentReader, run *runner, out *parentWriter) int {
	var batch []frame.Attempt
	for {
		body, err := in.next()
		if errors.Is(err, io.EOF) {
			return 0
		}
		if err != nil {
			return fatal(err)
		}
		if batch, err = frame.DecodeAttempts(body, batch); err != nil {
			return fatal(err)
		}
		if err := runBatch(run, out, batch, in); err != nil {
			return 1
		}
	}
}

// runBatch runs the attempts of one frame. It stays on one thread, because it
// reads the thread's processor time.
func runBatch(run *runner, out *parentWriter, batch []frame.Attempt, in *parentReader) error {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	run.garbage.begin()
	now := time.Now()
	defer func() { run.garbage.end(now) }()
	run.batch()
	defer run.endBatch()
	for i := range batch {
		var res frame.Result
		run.collect(now)
		res, now = run.run(&batch[i])
		out.result(&res, now, batch[i].Flush || i == len(batch)-1 && !in.more())
	}
	if in.more() {
		// More attempts are waiting. The collected results are sent with
		// theirs, or by the timer.
		return nil
	}
	err := out.flush()
	run.image.restore(&run.memory)
	run.collect(now)
	return err
}

// fatal reports an error on stderr and returns the exit code.
func fatal(err error) int {
	fmt.Fprintln(os.Stderr, "windrow sandbox:", err)
	return 1
}
