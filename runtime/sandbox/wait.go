package sandbox

import (
	"bytes"
	"crypto/rand"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/tetratelabs/wazero/api"

	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/runtime/record"
	"github.com/windrow-dev/windrow/runtime/session"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// function runs the function of a task from its record, and makes the next record. See runtime/record/DESIGN.md.
type function struct {
	r     *runner
	log   record.Log
	stack callStack
	state instanceState
	progress
}

// progress is what a function knows of the current attempt.
type progress struct {
	record  record.Record // from which it started; at its end, the new one
	marks   marks
	mod     api.Module // nil until the module is initialized
	waits   int        // in the log
	returns bool       // WAIT has succeeded, and the entry point must return abi.Waiting
	ends    bool       // the attempt ends with a wait
	saves   bool       // it is worth a snapshot
	sum     int64      // checksum of the instance at that wait
}

// errWaits ends the guest of an attempt that has succeeded. Its instance can be used again.
var errWaits = errors.New("the function waits")

// resumeExport is the entry point of modules that leave their stack themselves.
const resumeExport = "windrow_resume"

// inspectAnswer tells the SDK to show its function instead of continuing it.
const inspectAnswer = `{"inspect":true}`

// begin reads the record of an attempt. Until run, the log is that of the module's initialization.
func (f *function) begin(a *frame.Attempt) error {
	f.progress = progress{}
	f.marks.r, f.marks.Attempt = f.r, &f.marks
	f.log.Reset(false)
	if !f.r.reactor || a.Load || a.Describe {
		return nil
	}
	if err := f.record.Decode(a.Record); err != nil || f.r.script {
		return err
	}
	return f.log.Start(f.record.Origin)
}

// fits reports whether the function can start from the image of the last attempt.
func (f *function) fits() bool {
	return f.record.Origin == nil || bytes.Equal(f.record.Origin, f.r.image.origin)
}

// scriptOrigin identifies the image of a script. No two are created in the same nanosecond.
func scriptOrigin(m *frame.Image) []byte { return binary.AppendVarint(nil, m.Clock) }

// initialized ends the log of a module's initialization.
func (f *function) initialized() {
	f.log.Number(record.Choice, 0) // so that a replay lasts until here
	switch {
	case f.log.Replaying():
		panic(record.Diverged("its module was initialized in another way"))
	case f.record.Origin != nil:
		f.r.image.origin = bytes.Clone(f.record.Origin)
	default:
		f.r.image.origin = f.log.Compressed()
	}
}

// run runs the function in an initialized instance, until it ends or waits.
func (f *function) run(mod api.Module) error {
	if !f.fits() {
		return record.Diverged("this is not the image on which it started")
	}
	if err := f.log.Start(f.record.Log); err != nil {
		return err
	}
	f.mod, f.record.Origin = mod, f.r.image.origin
	if err := f.marks.begin(&f.record); err != nil {
		return err
	}
	return f.r.withSharedFiles(func() error {
		err := f.enter()
		for ; f.returns && errors.Is(err, errReturned(abi.Waiting)); err = f.r.enter(mod, resumeExport) {
			if f.returns = false; !f.wait() {
				break
			}
		}
		switch returned := err == nil || isReturned(err); {
		case f.ends && (returned || errors.Is(err, errWaits)):
			return f.store(returned)
		case f.returns && err == nil:
			return fmt.Errorf("after WAIT, a module with %s must return %d", resumeExport, abi.Waiting)
		}
		return err
	})
}

// enter calls the guest at the beginning of the log.
func (f *function) enter() error {
	r := f.r
	if f.record.Snapshot == nil {
		if !r.script {
			f.seed()
		}
		r.host.waiting = f.log.Bytes(record.Envelope, r.envelope())
		return r.enter(f.mod, "windrow_run")
	}
	if err := f.state.restore(r, f.mod, f.record.Snapshot); err != nil {
		return err
	}
	f.continueAfterWait(!r.script) // only a script's image is certainly the same
	if !r.script {
		return r.enter(f.mod, resumeExport)
	}
	code, err := f.stack.resume(r.ctx, f.mod, f.record.Frames, uint64(len(r.host.waiting)))
	r.threads.end()
	if err == nil && code != 0 {
		return errReturned(code)
	}
	return err
}

// seed gives Go's runtime a new random seed.
func (f *function) seed() {
	if at := f.log.Number(record.Choice, int64(f.r.image.random.at)); at != 0 {
		goRandom{int(at)}.renew(f.r.memory.region.bytes[:f.r.memory.size], f)
	}
}

// Read implements io.Reader for the guest's random numbers.
func (f *function) Read(p []byte) (int, error) {
	_, _ = rand.Read(p) // never fails
	copy(p, f.log.Bytes(record.Random, p))
	f.r.image.drew(p)
	return len(p), nil
}

// wallClock returns the guest's time in nanoseconds since 1970.
func (f *function) wallClock() int64 { return f.log.Number(record.WallClock, time.Now().UnixNano()) }

// monotonicClock returns the time of the guest's monotonic clock, which continues from the log.
func (f *function) monotonicClock() int64 {
	now := f.r.image.now()
	logged := f.log.Number(record.MonotonicClock, now)
	f.r.image.behind += now - logged
	return logged
}

// repeats reports whether the guest does what an earlier attempt has already shown in its log.
func (f *function) repeats() bool { return f.log.Replaying() && !f.r.attempt.Inspect }

// call performs a host call, or replays it.
func (f *function) call(op int32, arg []byte) uint64 {
	r := f.r
	if r.attempt.Inspect && !f.log.Replaying() {
		return f.inspect(op, arg)
	}
	replays := f.log.Replaying()
	a := f.log.Call(op, arg, func() record.Answer {
		r.host.answered = false
		if code := int64(r.operate(op, arg)); r.host.answered {
			return record.Answer{Code: min(code, 0), HasData: true, Data: r.host.waiting}
		}
		return record.Answer{}
	})
	if replays && a.Code == 0 {
		f.marks.replayed(op, arg)
	} else if f.marks.held != nil {
		f.marks.release()
	}
	if r.attempt.Inspect && (a.Code == abi.CodeSoft || op == abi.OpRemaining && string(a.Data) == "0") {
		r.host.toldSoft = true
	}
	switch {
	case a.Code < 0:
		return r.refuse(a.Code, string(a.Data))
	case a.HasData:
		return r.answer(a.Data)
	case op == abi.OpWait:
		return f.waitInCall()
	case op == abi.OpLog && r.attempt.Inspect:
		r.logLine(arg)
	case op == abi.OpFail && r.attempt.Inspect:
		f.log.Reset(false)
		r.operate(op, arg)
		return r.answer([]byte(inspectAnswer))
	}
	return 0
}

// inspect performs a host call of a copy that has reached the end of its record.
func (f *function) inspect(op int32, arg []byte) uint64 {
	switch op {
	case abi.OpOutput:
		f.r.stdout.set(arg)
		panic(errWaits)
	case abi.OpDebug:
		return f.r.ask(op, arg)
	case abi.OpLog, abi.OpFail, abi.OpRemaining:
		return f.r.operate(op, arg)
	}
	return f.r.refuse(abi.CodeRefused, "a replay makes no requests, and its record has no answer to this one")
}

// request checks the argument of WAIT, and adds the deferral.
func (f *function) request(arg []byte) error {
	if f.mod == nil || f.r.host.failed != nil || len(f.record.Origin) == 0 {
		return errors.New("only the function of a reactor's task can wait, and not after FAIL")
	}
	for _, s := range f.r.streams.sessions { // order: any reason will do
		if err := s.Save(); errors.Is(err, session.ErrLost) {
			f.retry("connection_lost", errors.New("a connection to a database was lost before the function could wait"))
		} else if err != nil {
			return err
		}
	}
	return f.r.host.asks.waitFor(arg)
}

// errRetry ends the guest of an attempt that has failed.
var errRetry = errors.New("the attempt cannot continue")

// retry ends the attempt with an error that the guest cannot catch, and asks for another one.
func (f *function) retry(errorType string, cause error) {
	f.r.host.failed, _ = json.Marshal(map[string]any{"type": errorType, "retry": true, "message": fmt.Sprintf("%.1000s", cause)})
	f.log.Reset(false)
	panic(errRetry)
}

// waitInCall returns the result of a WAIT that has succeeded.
func (f *function) waitInCall() uint64 {
	switch {
	case f.r.resumes:
		f.returns = true
	case f.wait():
		return uint64(len(f.r.host.waiting))
	case !f.saves || !f.r.script || len(f.r.threads.list) > 0 || !f.stack.leave(f.mod):
		panic(errWaits)
	}
	return 0
}

// A snapshot is larger than a short log, but continues at once. It is taken from this number of waits, or if the replay would
// take this processor time for each of its bytes before compression.
const (
	snapshotAfterWaits = 3
	snapshotAfterNanos = 300
	compression        = 3 // by about this factor
)

// wait reports whether a wait is over, so that the guest can read its answer. Otherwise, the attempt must end.
func (f *function) wait() (over bool) {
	if f.log.Replaying() {
		f.continueAfterWait(true)
		return true
	}
	r := f.r
	f.ends, f.sum = true, f.state.read(r, f.mod, frame.MaxRecord)
	f.logWait()
	f.saves = f.state.complete && f.prefersSnapshot()
	return false
}

// prefersSnapshot reports whether the next attempt should start from a snapshot instead of replaying the log.
func (f *function) prefersSnapshot() bool {
	if f.record.Snapshot != nil || f.waits >= snapshotAfterWaits || !f.log.Complete() {
		return true
	}
	size := f.state.Size()
	logIsLarger := int64(f.log.Len()) > size/compression
	replayIsSlower := threadCPU()-f.r.cpu > size*snapshotAfterNanos
	return logIsLarger || replayIsSlower
}

// logWait passes a wait through the log. It returns its checksum and its start.
func (f *function) logWait() (sum, began int64) {
	f.monotonicClock()
	return f.log.Number(record.Checksum, f.sum), f.wallClock()
}

// continueAfterWait replays a wait, and prepares its answer. If it is the last one, the function continues in this attempt.
func (f *function) continueAfterWait(compare bool) {
	r := f.r
	f.waits++
	if sum, began := f.logWait(); !f.log.Replaying() {
		if compare && sum != f.state.read(r, f.mod, 0) {
			panic(record.Diverged("its memory is not the same as before the wait"))
		}
		if r.attempt.Inspect {
			r.host.waiting = []byte(inspectAnswer)
			return
		}
		r.image.behind -= max(0, time.Now().UnixNano()-began)
		if r.attempt.Shares { // drops the changes of an earlier start of this attempt
			r.ask(abi.OpShared, []byte("0"))
		}
	}
	r.host.waiting = f.log.Bytes(record.Envelope, r.envelope())
}

// store replaces the log by a snapshot if that is better, and if the guest has left its stack.
func (f *function) store(left bool) error {
	var frames []byte
	if f.r.script && left {
		frames, left = f.stack.saved()
	}
	if left && f.saves {
		if snapshot := f.state.Finish(); snapshot != nil {
			f.record.Snapshot, f.record.Frames = snapshot, frames
			f.log.Reset(true)
			f.logWait()
		}
	}
	return errWaits
}

// errCannotWait is the failure of a function for which neither a snapshot nor a log is possible.
var errCannotWait = fmt.Sprintf(`{"type":"invalid_wait","retry":false,"message":"the function cannot wait: it has received more than %d MiB, `+
	`and its memory cannot be stored instead, because that has more than %d MiB after compression, or because threads or a compiled package `+
	`are running. Let a child task handle the large data"}`, record.MaxLog>>20, frame.MaxRecord>>20)

// finish adds the record to the result of an attempt that waits or has failed.
func (f *function) finish(res *frame.Result) {
	waits := res.Exit == frame.ExitOK && f.ends
	switch res.Exit {
	case frame.ExitTimeout, frame.ExitCPU, frame.ExitDiverged, frame.ExitUnavailable:
		return
	default:
	}
	if f.mod == nil {
		return
	}
	if f.log.Replaying() && res.Exit != frame.ExitMemory {
		res.Exit = frame.ExitDiverged
		res.Message = []byte("it has ended earlier than before")
		res.Output = nil
		res.Requests = nil
		return
	}
	if f.r.attempt.Inspect || res.Exit == frame.ExitOK && !waits {
		return
	}
	if f.log.Complete() {
		if f.record.Log, f.record.Outside, f.record.Marks = f.log.Compressed(), nil, nil; waits {
			f.record.Outside = outsideAtWait(f.r)
		}
		if b := f.record.Append(nil); len(b) <= frame.MaxRecord {
			res.Record = b
		}
	}
	if waits && res.Record == nil {
		res.Exit, res.Message, res.Requests = frame.ExitFail, []byte(errCannotWait), nil
	}
}
