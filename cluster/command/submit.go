package command

import (
	"fmt"

	"github.com/windrow-dev/windrow/queue"
)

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
	// RetryOf is the id of the failed task or dead letter that this call runs again, or zero.
	RetryOf queue.ID
	// Resume lets the task continue the durable function of RetryOf from its last wait or commit.
	Resume bool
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

// FinishDecoding checks that each call has a spec.
func (c *Calls) FinishDecoding() error {
	for i := range c.List {
		if int(c.List[i].Spec) >= len(c.Specs) {
			return fmt.Errorf("call %d has no spec", i)
		}
	}
	return nil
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
	// Documents holds workflows and schedules of a large upload. Only PutModule accepts them.
	Documents []PutDocument
	// Children is set if the runs are the children of an attempt, whose result accepts them. Stage is then
	// the id of its task. They are independent: the result lists those that are refused, and the others stay.
	// A part that is out of order drops the stage.
	Children bool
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
