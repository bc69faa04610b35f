package sandbox

import (
	"bytes"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/tetratelabs/wazero/api"

	"github.com/windrow-dev/windrow/runtime/durable/record"
	"github.com/windrow-dev/windrow/runtime/durable/session"
	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// continuation resumes a durable function from its record, and builds the next record. See runtime/durable/record/DESIGN.md.
type continuation struct {
	r     *runner
	log   record.Log
	stack callStack
	state instanceState
	progress
}

// progress holds the part of a continuation that belongs to the current attempt.
type progress struct {
	record  record.Continuation // from which it started; at its end, the new one
	markers commitMarkers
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
func (c *continuation) begin(a *frame.Attempt) error {
	c.progress = progress{}
	c.markers.r, c.markers.Attempt = c.r, &c.markers
	c.log.Reset(false)
	if !c.r.reactor || a.Load || a.Describe {
		return nil
	}
	if err := c.record.Decode(a.Record); err != nil || c.r.script {
		return err
	}
	return c.log.Start(c.record.Origin)
}

// fits reports whether the function can start from the image of the last attempt.
func (c *continuation) fits() bool {
	return c.record.Origin == nil || bytes.Equal(c.record.Origin, c.r.image.origin)
}

// scriptOrigin identifies the image of a script. No two are created in the same nanosecond.
func scriptOrigin(m *frame.Image) []byte { return binary.AppendVarint(nil, m.Clock) }

// initialized ends the log of a module's initialization.
func (c *continuation) initialized() {
	c.log.Number(record.Choice, 0) // so that a replay lasts until here
	switch {
	case c.log.Replaying():
		panic(record.Diverged("its module was initialized in another way"))
	case c.record.Origin != nil:
		c.r.image.origin = bytes.Clone(c.record.Origin)
	default:
		c.r.image.origin = c.log.Compressed()
	}
}

// run runs the function in an initialized instance, until it ends or waits.
func (c *continuation) run(mod api.Module) error {
	if !c.fits() {
		return record.Diverged("this is not the image on which it started")
	}
	if err := c.log.Start(c.record.Log); err != nil {
		return err
	}
	c.mod, c.record.Origin = mod, c.r.image.origin
	if err := c.markers.begin(&c.record); err != nil {
		return err
	}
	return c.r.withFiles(func() error {
		err := c.enter()
		for ; c.returns && errors.Is(err, errReturned(abi.Waiting)); err = c.r.enter(mod, resumeExport) {
			c.returns = false
			if !c.wait() {
				break
			}
		}
		switch returned := err == nil || isReturned(err); {
		case c.ends && (returned || errors.Is(err, errWaits)):
			return c.store(returned)
		case c.returns && err == nil:
			return fmt.Errorf("after WAIT, a module with %s must return %d", resumeExport, abi.Waiting)
		}
		return err
	})
}

// enter calls the guest at the beginning of the log.
func (c *continuation) enter() error {
	r := c.r
	if !c.record.HasSnapshot() {
		if !r.script {
			c.seed()
		}
		r.host.waiting = c.log.Bytes(record.Envelope, r.envelope())
		return r.enter(c.mod, "windrow_run")
	}
	if err := c.state.restore(r, c.mod, &c.record); err != nil {
		return err
	}
	c.continueAfterWait(!r.script) // only a script's image is certainly the same
	if !r.script {
		return r.enter(c.mod, resumeExport)
	}
	code, err := c.stack.resume(r.ctx, c.mod, c.record.Frames, uint64(len(r.host.waiting)))
	r.threads.end()
	if err == nil && code != 0 {
		return errReturned(code)
	}
	return err
}

// seed gives Go's runtime a new random seed.
func (c *continuation) seed() {
	if at := c.log.Number(record.Choice, int64(c.r.image.random.at)); at != 0 {
		goRandom{int(at)}.renew(c.r.memory.region.bytes[:c.r.memory.size], c)
	}
}

// Read implements io.Reader for the guest's random numbers.
func (c *continuation) Read(p []byte) (int, error) {
	_, _ = rand.Read(p) // never fails
	copy(p, c.log.Bytes(record.Random, p))
	c.r.image.drew(p)
	return len(p), nil
}

// wallClock returns the guest's time in nanoseconds since 1970.
func (c *continuation) wallClock() int64 {
	return c.log.Number(record.WallClock, time.Now().UnixNano())
}

// monotonicClock returns the time of the guest's monotonic clock, which continues from the log.
func (c *continuation) monotonicClock() int64 {
	now := c.r.image.now()
	logged := c.log.Number(record.MonotonicClock, now)
	c.r.image.behind += now - logged
	return logged
}

// repeats reports whether the guest does what an earlier attempt has already shown in its log.
func (c *continuation) repeats() bool { return c.log.Replaying() && !c.r.attempt.Inspect }

// call performs a host call, or replays it.
func (c *continuation) call(op int32, arg []byte) uint64 {
	r := c.r
	if r.attempt.Inspect && !c.log.Replaying() {
		return c.inspect(op, arg)
	}
	replays := c.log.Replaying()
	a := c.log.Call(op, arg, func() record.Answer {
		r.host.answered = false
		if code := int64(r.operate(op, arg)); r.host.answered {
			return record.Answer{Code: min(code, 0), HasData: true, Data: r.host.waiting}
		}
		return record.Answer{}
	})
	if replays && a.Code == 0 {
		c.markers.replayed(op, arg)
	} else if c.markers.held != nil {
		c.markers.release()
	}
	c.markers.stopAtOutage()
	if op == abi.OpCancelled && len(arg) > 0 && a.Code == 0 {
		r.host.cancellation.acknowledge(string(arg))
	}
	if r.attempt.Inspect && (a.Code == abi.CodeSoft || op == abi.OpRemaining && string(a.Data) == "0") {
		r.host.toldSoft = true
	}
	switch {
	case a.Code == frame.CodeNoConnection:
		r.recordRefusal(noConnection(a.Data))
		return r.refuse(abi.CodeRefused, string(a.Data))
	case a.Code < 0:
		return r.refuse(a.Code, string(a.Data))
	case a.HasData:
		return r.answer(a.Data)
	case op == abi.OpRefuse && len(arg) > 0:
		r.recordRefusal(decodeRefusal(arg))
	case op == abi.OpWait:
		return c.waitInCall()
	case op == abi.OpLog && r.attempt.Inspect:
		r.logLine(arg)
	case op == abi.OpFail && r.attempt.Inspect:
		c.log.Reset(false)
		r.operate(op, arg)
		return r.answer([]byte(inspectAnswer))
	}
	return 0
}

// inspect performs a host call of a copy that has reached the end of its record.
func (c *continuation) inspect(op int32, arg []byte) uint64 {
	switch op {
	case abi.OpOutput:
		c.r.stdout.set(arg)
		panic(errWaits)
	case abi.OpDebug:
		return c.r.ask(op, arg)
	case abi.OpLog, abi.OpFail, abi.OpRemaining:
		return c.r.operate(op, arg)
	}
	return c.r.refuse(abi.CodeRefused, "a replay makes no requests, and its record has no answer to this one")
}

// request checks the argument of WAIT, and adds the deferral.
func (c *continuation) request(arg []byte) error {
	if c.mod == nil || c.r.host.failed != nil || c.r.host.refusal != nil || len(c.record.Origin) == 0 {
		return errors.New("only the function of a reactor's task can wait, and not after FAIL or a refusal")
	}
	for _, s := range c.r.streams.sessions { // order: any reason will do
		if err := s.Save(); err != nil && !errors.Is(err, session.ErrLost) {
			return err
		}
	}
	return c.r.host.requests.waitFor(arg)
}

// waitInCall returns the result of a WAIT that has succeeded.
func (c *continuation) waitInCall() uint64 {
	switch {
	case c.r.resumes:
		c.returns = true
	case c.wait():
		return uint64(len(c.r.host.waiting))
	case !c.saves || !c.r.script || len(c.r.threads.list) > 0 || !c.stack.leave(c.mod):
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
func (c *continuation) wait() (over bool) {
	if c.log.Replaying() {
		c.continueAfterWait(true)
		return true
	}
	r := c.r
	c.ends, c.sum = true, c.state.capture(r, c.mod, c.record.Base)
	c.logWait()
	c.saves = c.state.complete && c.prefersSnapshot()
	return false
}

// prefersSnapshot reports whether the next attempt should start from a snapshot instead of replaying the log.
func (c *continuation) prefersSnapshot() bool {
	if c.record.HasSnapshot() || c.waits >= snapshotAfterWaits || c.log.Len() > maxRewritten || !c.log.Complete() {
		return true
	}
	size := c.state.Size()
	logIsLarger := int64(c.log.Len()) > size/compression
	replayIsSlower := threadCPU()-c.r.cpu > size*snapshotAfterNanos
	return logIsLarger || replayIsSlower
}

// logWait passes a wait through the log. It returns its checksum and its start.
func (c *continuation) logWait() (sum, began int64) {
	c.monotonicClock()
	return c.log.Number(record.Checksum, c.sum), c.wallClock()
}

// continueAfterWait replays a wait, and prepares its answer. If it is the last one, the function continues in this attempt.
func (c *continuation) continueAfterWait(compare bool) {
	r := c.r
	c.waits++
	r.host.cancellation.acknowledged = "" // the cluster has known of it since this wait
	if sum, began := c.logWait(); !c.log.Replaying() {
		if compare && sum != c.state.read(r, c.mod, 0) {
			panic(record.Diverged("its memory is not the same as before the wait"))
		}
		if r.attempt.Inspect {
			r.host.waiting = []byte(inspectAnswer)
			return
		}
		r.image.behind -= max(0, time.Now().UnixNano()-began)
	}
	r.host.waiting = c.log.Bytes(record.Envelope, r.envelope())
}

// store replaces the log by a snapshot if that is better, and if the guest has left its stack.
func (c *continuation) store(left bool) error {
	var frames []byte
	if c.r.script && left {
		frames, left = c.stack.saved()
	}
	if left && c.saves {
		if c.state.store(&c.record) {
			c.record.Frames = frames
			c.log.Reset(true)
			c.logWait()
		}
	}
	return errWaits
}

// errCannotWait is the failure of a function for which neither a snapshot nor a log is possible.
var errCannotWait = fmt.Sprintf(`{"type":"invalid_wait","retry":false,"message":"the function cannot wait: it has received more than %d MiB, `+
	`and its memory cannot be stored instead, because that has more than %d MiB after compression, or because threads or a compiled package `+
	`are running. Let a child task handle the large data"}`, record.MaxLog>>20, frame.MaxRecord>>20)

// finish adds the record to the result of an attempt that waits or has failed.
func (c *continuation) finish(res *frame.Result) {
	waits := res.Exit == frame.ExitOK && c.ends
	switch res.Exit {
	case frame.ExitTimeout, frame.ExitCPU, frame.ExitDiverged, frame.ExitUnavailable, frame.ExitOutage:
		return
	default:
	}
	if c.mod == nil {
		return
	}
	if c.log.Replaying() && res.Exit != frame.ExitMemory {
		res.Exit = frame.ExitDiverged
		res.Message = []byte("it has ended earlier than before")
		res.Output = nil
		return
	}
	if c.r.attempt.Inspect || res.Exit == frame.ExitOK && !waits {
		return
	}
	if c.log.Complete() {
		c.record.Log, c.record.ExternalState, c.record.CommitMarkers = c.log.Compressed(), nil, nil
		if waits {
			c.record.ExternalState = externalStateAtWait(c.r)
			c.record.Seed = []byte(rand.Text())
		}
		if b := c.record.Append(nil); len(b) <= frame.MaxRecord {
			res.Record = b
		}
	}
	if waits && res.Record == nil {
		res.Exit, res.Message = frame.ExitFail, []byte(errCannotWait)
	}
}
