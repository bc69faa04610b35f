package state

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
)

// Isolation describes the part of a log entry that is not executed, because it
// made Apply panic. All servers leave out the same part, so their states stay
// equal.
type Isolation struct {
	Commands  []uint32   `json:"commands,omitempty"`   // positions in the entry, from 0
	Tasks     []queue.ID `json:"tasks,omitempty"`      // tasks whose timer is removed
	Runs      []queue.ID `json:"runs,omitempty"`       // runs that lose their timeout and deadline
	All       bool       `json:"all,omitempty"`        // leave out all commands
	FollowUps bool       `json:"follow_ups,omitempty"` // leave out all timers, jobs and assignments, in this entry only
	Jobs      bool       `json:"jobs,omitempty"`       // leave out all jobs for the time of stalledPause

	// searching makes a rebuild write records after each command, to find the one
	// whose record cannot be written.
	searching bool `codec:"-"`
}

// currentStep records what Apply is doing, so that a panic can be attributed to
// it.
type currentStep struct {
	kind  stepKind
	place uint32
	id    queue.ID
}

type stepKind uint8

const (
	partEntry     stepKind = iota // decoding the entry
	partCommand                   // the command at place
	partTask                      // the timer of a task
	partRun                       // the timer of a run
	partFollowUps                 // another timer or an assignment
	partJobs                      // a job
	partWrite                     // writing records
)

func (x *Isolation) command(place uint32) bool {
	return x != nil && (x.All || slices.Contains(x.Commands, place))
}

func (x *Isolation) timer(id queue.ID) bool { return x != nil && slices.Contains(x.Tasks, id) }

func (x *Isolation) run(id queue.ID) bool { return x != nil && slices.Contains(x.Runs, id) }

// add extends the isolation by the step that panicked. It returns false if
// nothing is left to isolate.
func (x *Isolation) add(h currentStep) bool {
	searched := x.searching
	x.searching = false
	switch {
	case h.kind == partWrite && !searched && !x.All:
		x.searching = true
	case h.kind == partCommand && !x.command(h.place):
		x.Commands = append(x.Commands, h.place)
	case h.kind == partTask && !x.timer(h.id):
		x.Tasks = append(x.Tasks, h.id)
	case h.kind == partRun && !x.run(h.id):
		x.Runs = append(x.Runs, h.id)
	case h.kind == partJobs && !x.Jobs:
		x.Jobs = true
	case (h.kind == partFollowUps || h.kind == partWrite) && !x.FollowUps:
		x.FollowUps = true
	case !x.All:
		x.All = true
	case !x.FollowUps:
		x.FollowUps = true
	default:
		return false
	}
	return true
}

// IsolatedEntry is a log entry of which a part was not executed.
type IsolatedEntry struct {
	Index uint64
	At    int64 // Unix time in nanoseconds
	Isolation
}

// maxIsolated is the number of isolated entries that the machine remembers.
const maxIsolated = 1000

// stalledPause is the time in nanoseconds for which the machine requests no
// further entry for the timers or jobs that it has left out. The next entry
// would probably panic again.
const stalledPause = 10e9

// isolate records the isolation of an entry.
func (m *Machine) isolate(index uint64, skip *Isolation) {
	if skip == nil {
		return
	}
	skipsItems := len(skip.Commands)+len(skip.Tasks)+len(skip.Runs) > 0
	skipsPhases := skip.All || skip.FollowUps || skip.Jobs
	if !skipsItems && !skipsPhases {
		return
	}
	e := IsolatedEntry{Index: index, At: m.entry.Now, Isolation: *skip}
	m.isolated = append(m.isolated, e)
	m.entry.Put(isolatedKey(index), e.record())
	if len(m.isolated) <= maxIsolated {
		return
	}
	// An entry that names runs stays in force as long as they exist.
	if i := slices.IndexFunc(m.isolated, func(e IsolatedEntry) bool { return len(e.Runs) == 0 }); i >= 0 {
		m.entry.Delete(isolatedKey(m.isolated[i].Index))
		m.isolated = slices.Delete(m.isolated, i, i+1)
	}
}

// Isolated returns the isolated entries, oldest first.
func (m *Machine) Isolated() []IsolatedEntry {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return slices.Clone(m.isolated)
}

// jobsPaused reports whether jobs are left out now, and until when. Timers and
// assignments continue meanwhile.
func (m *Machine) jobsPaused() (until int64, rest bool) {
	for _, e := range slices.Backward(m.isolated) {
		until = entry.AddTime(e.At, stalledPause)
		if until <= m.entry.Now {
			break
		}
		if e.Jobs {
			return until, true
		}
	}
	return 0, false
}

func isolatedKey(index uint64) []byte {
	return binary.BigEndian.AppendUint64(keys.Prefix(keys.KindIsolated), index)
}

func (e *IsolatedEntry) record() []byte { return codec.Encode(e) }

// decode decodes an entry without its isolated commands. It panics if it
// cannot, with an error that wraps command.ErrNewer if a newer program could.
func (m *Machine) decode(index uint64, entry []byte, skip *Isolation) command.Batch {
	batch, err := command.DecodeBatchWithout(entry, func(place int) bool { return skip.command(uint32(place)) })
	var of *command.CommandError
	switch {
	case err == nil:
	case errors.Is(err, command.ErrNewer):
		panic(fmt.Errorf("log entry %d: %w: upgrade this server", index, err))
	case skip != nil && skip.All: // not even the entry's time can be decoded
		return command.Batch{}
	case errors.As(err, &of):
		m.current = currentStep{kind: partCommand, place: uint32(of.Place)}
		fallthrough
	default:
		panic(fmt.Errorf("log entry %d: %w", index, err))
	}
	for _, c := range batch.Commands {
		if v, ok := c.(*command.SetVersion); ok && v.Version > m.max.version {
			panic(fmt.Errorf("log entry %d: %w: the cluster runs version %d of the state machine, this program supports up to %d: upgrade this server",
				index, command.ErrNewer, v.Version, m.max.version))
		}
	}
	return batch
}

// Rebuild recreates a machine's state after a panic of Apply or WriteChanges.
// Readers of the machine wait until End, so they see the state before or after
// the entry. Only the goroutine that calls Apply may use it.
type Rebuild struct{ m *Machine }

// Rebuild locks out all readers and returns the means to recreate the state.
func (m *Machine) Rebuild() Rebuild {
	if !m.applying { // otherwise Apply has left it locked
		m.mu.Lock()
		m.applying = true
	}
	return Rebuild{m}
}

// Load replaces the machine's state with the stored records.
func (b Rebuild) Load(scan Scan) error {
	b.m.reset()
	return b.m.loader.load(scan)
}

// Apply executes a log entry like Machine.ApplyWithout.
func (b Rebuild) Apply(index uint64, entry []byte, skip *Isolation) Applied {
	b.m.current = currentStep{}
	batch := b.m.decode(index, entry, skip)
	return b.m.apply(index, &batch, skip)
}

// WriteChanges writes all changes like Machine.WriteChanges.
func (b Rebuild) WriteChanges() {
	b.m.current = currentStep{kind: partWrite}
	b.m.checkpointer.writeChanges()
}

// writeWithinEntry writes all changes between two commands. Like every checkpoint, it stays
// out of the checksum.
func (m *Machine) writeWithinEntry() {
	notices := m.entry.Notices
	m.entry.Notices = nil
	m.checkpointer.writeChanges()
	m.entry.Notices = notices
}

// Blame adds to skip the step that the machine was executing when it panicked.
// It returns false if skip already covers the whole entry.
func (b Rebuild) Blame(skip *Isolation) bool { return skip.add(b.m.current) }

// End admits readers again.
func (b Rebuild) End() {
	b.m.applying = false
	b.m.mu.Unlock()
}
