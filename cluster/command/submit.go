package command

import "github.com/windrow-dev/windrow/queue"

// Call is a call that creates a task.
type Call struct {
	ID   queue.ID
	Spec uint32 // index into the command's Specs
	// Countdown is a delay after T, and ETA is an absolute time. The later one
	// applies.
	Countdown, ETA int64
	// ExpiresIn is a duration after T, and ExpiresAt is an absolute time. 0
	// means that the task does not expire.
	ExpiresIn, ExpiresAt int64
	FairnessKey          string
	UniqueKey            string
	ConcurrencyKey       string
	ConcurrencyLimit     uint32
	// Shadow is shown to people instead of the task's name.
	Shadow string
	// Debounce lets the call replace a waiting one with the same key.
	Debounce Debounce
	// Throttle refuses the call if another one with the same key was accepted
	// recently.
	Throttle Throttle
	// Client is the id that the client chose, or nil.
	Client *queue.ClientID
	// Replays is the id of the dead letter that this call runs again, or zero.
	Replays queue.ID
	// Blobs lists the digests that the payload references.
	Blobs []string
	// Payload is an encoded queue.Payload. The machine does not read it.
	Payload []byte
}

// Debounce delays a call by Wait nanoseconds. A newer call with the same key
// replaces it and starts a new wait. If MaxWait is not 0, the delay ends at
// most MaxWait after the first call. An empty key means no debounce.
type Debounce struct {
	Key           string
	Wait, MaxWait int64
}

// Throttle accepts at most one call with the same key in Every nanoseconds. An
// empty key means no throttle.
type Throttle struct {
	Key   string
	Every int64
}

// Calls is a list of calls. Each distinct spec is stored once.
type Calls struct {
	Specs []queue.Spec
	List  []Call
}

// Idempotency makes a repeated request return the result of the first one.
type Idempotency struct {
	Route string
	Key   string
	// Body is a hash of the request. Another request with the same key is
	// refused.
	Body [16]byte
	// Brief marks a key that is stored for minutes instead of a day. Clients
	// use such keys for their retries.
	Brief bool
}

// In returns the key for another command of the same request, or nil if the
// request has no key.
func (i *Idempotency) In(route string) *Idempotency {
	if i == nil {
		return nil
	}
	c := *i
	c.Route = route
	return &c
}

// Submit creates tasks and runs, all or none. It has at most MaxSubmit calls
// and about MaxCommand bytes. Larger batches use Stage and SubmitStaged.
type Submit struct {
	Namespace string
	Calls     Calls
	Idem      *Idempotency
	Runs      []NewRun
	// Holder is the task that starts the runs, or zero. Their results stay until it has received them.
	Holder queue.ID
}

// Limits of a command, which keep log entries short.
const (
	MaxSubmit  = 500
	MaxCommand = queue.CommandSize // bytes
)

// Stage adds a part to a large batch. SubmitStaged accepts all parts together.
// A stage that is not submitted within StageTTL is dropped.
type Stage struct {
	Namespace string
	Stage     queue.ID
	Part      uint32 // 0, 1, 2 …; a repeated part changes nothing
	Calls     Calls
	// Idem is set in part 0. If the batch was accepted before, the result is
	// returned immediately. An incomplete stage with the same key is replaced.
	Idem *Idempotency
	// Runs holds parts of runs. A part with the id of the previous run
	// continues it. Any other id starts a new run.
	Runs []NewRun
}

// StageTTL is the time in nanoseconds for which a stage waits for its next part
// or for SubmitStaged.
const StageTTL = int64(60e9)

// SubmitStaged accepts a stage with this number of parts.
type SubmitStaged struct {
	Namespace string
	Stage     queue.ID
	Parts     uint32
	Idem      *Idempotency
	Holder    queue.ID // see Submit
}

// Continue continues work that was too much for one Apply. The T of its batch
// also advances the machine's time to a timer that is due.
type Continue struct {
	// Budget is the limit of transitions for this work, up to the limit of an
	// entry. 0 means a small part of that limit.
	Budget uint32
}

func (c *Submit) write(w *Writer) {
	w.String(c.Namespace)
	c.Calls.write(w)
	c.Idem.write(w)
	writeRuns(w, c.Runs)
	w.LastID(c.Holder)
}

func writeRuns(w *Writer, runs []NewRun) {
	w.Uint(uint64(len(runs)))
	for i := range runs {
		runs[i].write(w)
	}
}

func readRuns(r *Reader) []NewRun {
	n := r.Count(minRun)
	if n == 0 {
		return nil
	}
	runs := make([]NewRun, n)
	for i := range runs {
		runs[i].read(r)
	}
	return runs
}

func (c *Submit) read(r *Reader) {
	c.Namespace = r.String()
	c.Calls.read(r)
	c.Idem = readIdem(r)
	c.Runs, c.Holder = readRuns(r), r.LastID()
}

// minRun is the length of the shortest encoded run.
const minRun = 16 + 6

func (c *Stage) write(w *Writer) {
	w.String(c.Namespace)
	w.ID(c.Stage)
	w.Uint(uint64(c.Part))
	c.Calls.write(w)
	c.Idem.write(w)
	for i := range c.Runs {
		c.Runs[i].write(w)
	}
}

func (c *Stage) read(r *Reader) {
	c.Namespace, c.Stage, c.Part = r.String(), r.ID(), r.Uint32()
	c.Calls.read(r)
	c.Idem = readIdem(r)
	for r.HasMore() {
		c.Runs = append(c.Runs, NewRun{})
		c.Runs[len(c.Runs)-1].read(r)
	}
}

func (c *SubmitStaged) write(w *Writer) {
	w.String(c.Namespace)
	w.ID(c.Stage)
	w.Uint(uint64(c.Parts))
	c.Idem.write(w)
	w.LastID(c.Holder)
}

func (c *SubmitStaged) read(r *Reader) {
	c.Namespace, c.Stage, c.Parts = r.String(), r.ID(), r.Uint32()
	c.Idem = readIdem(r)
	c.Holder = r.LastID()
}

func (c *Continue) write(w *Writer) {
	w.Uint(uint64(c.Budget))
}

func (c *Continue) read(r *Reader) {
	c.Budget = r.Uint32()
}

func (i *Idempotency) write(w *Writer) {
	w.Bool(i != nil)
	if i != nil {
		w.String(i.Route)
		w.String(i.Key)
		w.b = append(w.b, i.Body[:]...)
		w.Bool(i.Brief)
	}
}

func readIdem(r *Reader) *Idempotency {
	if !r.Bool() {
		return nil
	}
	i := &Idempotency{Route: r.String(), Key: r.String()}
	i.Body, i.Brief = r.ID(), r.Bool()
	return i
}

func (c *Calls) write(w *Writer) {
	w.Uint(uint64(len(c.Specs)))
	for i := range c.Specs {
		WriteSpec(w, &c.Specs[i])
	}
	w.Uint(uint64(len(c.List)))
	for i := range c.List {
		c.List[i].write(w)
	}
}

func (c *Calls) read(r *Reader) {
	n := r.Count(minSpec)
	c.Specs = make([]queue.Spec, n)
	for i := range c.Specs {
		ReadSpec(r, &c.Specs[i])
	}
	n = r.Count(minCall)
	c.List = make([]Call, n)
	for i := range c.List {
		c.List[i].read(r)
		if int(c.List[i].Spec) >= len(c.Specs) {
			r.Fail()
			return
		}
	}
}

// minCall is the length of the shortest encoded call: id, spec, flags and
// payload length.
const minCall = 16 + 1 + 1 + 1

const (
	callTimes = 1 << iota
	callKeys
	callReplays
	callBlobs
	callShadow
	callDebounce
	callThrottle
	callClient
)

func (c *Call) write(w *Writer) {
	w.ID(c.ID)
	c.writeBody(w)
}

// writeBody encodes all fields except the id, which tasks of runs get from
// their run.
func (c *Call) writeBody(w *Writer) {
	var flags byte
	if c.Countdown|c.ETA|c.ExpiresIn|c.ExpiresAt != 0 {
		flags |= callTimes
	}
	if c.FairnessKey != "" || c.UniqueKey != "" || c.ConcurrencyKey != "" {
		flags |= callKeys
	}
	if !c.Replays.IsZero() {
		flags |= callReplays
	}
	if len(c.Blobs) > 0 {
		flags |= callBlobs
	}
	if c.Shadow != "" {
		flags |= callShadow
	}
	if c.Debounce.Key != "" {
		flags |= callDebounce
	}
	if c.Throttle.Key != "" {
		flags |= callThrottle
	}
	if c.Client != nil {
		flags |= callClient
	}
	w.Uint(uint64(c.Spec))
	w.Byte(flags)
	if flags&callTimes != 0 {
		w.Int(c.Countdown)
		w.Int(c.ETA)
		w.Int(c.ExpiresIn)
		w.Int(c.ExpiresAt)
	}
	if flags&callKeys != 0 {
		w.String(c.FairnessKey)
		w.String(c.UniqueKey)
		w.String(c.ConcurrencyKey)
		w.Uint(uint64(c.ConcurrencyLimit))
	}
	if flags&callReplays != 0 {
		w.ID(c.Replays)
	}
	if flags&callBlobs != 0 {
		w.Strings(c.Blobs)
	}
	if flags&callShadow != 0 {
		w.String(c.Shadow)
	}
	if flags&callDebounce != 0 {
		w.String(c.Debounce.Key)
		w.Int(c.Debounce.Wait)
		w.Int(c.Debounce.MaxWait)
	}
	if flags&callThrottle != 0 {
		w.String(c.Throttle.Key)
		w.Int(c.Throttle.Every)
	}
	if c.Client != nil {
		WriteClientID(w, c.Client)
	}
	w.Bytes(c.Payload)
}

func (c *Call) read(r *Reader) {
	c.ID = r.ID()
	c.readBody(r)
}

func (c *Call) readBody(r *Reader) {
	c.Spec = r.Uint32()
	flags := r.Byte()
	if flags&callTimes != 0 {
		c.Countdown, c.ETA, c.ExpiresIn, c.ExpiresAt = r.Int(), r.Int(), r.Int(), r.Int()
	}
	if flags&callKeys != 0 {
		c.FairnessKey, c.UniqueKey, c.ConcurrencyKey = r.String(), r.String(), r.String()
		c.ConcurrencyLimit = r.Uint32()
	}
	if flags&callReplays != 0 {
		c.Replays = r.ID()
	}
	if flags&callBlobs != 0 {
		c.Blobs = r.Strings()
	}
	if flags&callShadow != 0 {
		c.Shadow = r.String()
	}
	if flags&callDebounce != 0 {
		c.Debounce = Debounce{Key: r.String(), Wait: r.Int(), MaxWait: r.Int()}
	}
	if flags&callThrottle != 0 {
		c.Throttle = Throttle{Key: r.String(), Every: r.Int()}
	}
	if flags&callClient != 0 {
		c.Client = ReadClientID(r)
	}
	c.Payload = r.Bytes()
}

// WriteClientID encodes an id that a client chose.
func WriteClientID(w *Writer, c *queue.ClientID) {
	w.String(c.Text)
	w.ID(c.Call)
	w.Bool(c.Reuse)
}

// ReadClientID decodes an id that a client chose.
func ReadClientID(r *Reader) *queue.ClientID {
	return &queue.ClientID{Text: r.String(), Call: r.ID(), Reuse: r.Bool()}
}
