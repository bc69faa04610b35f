package submit

import (
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/codec"
)

// batchPart is the part of a batch that one command contains.
type batchPart struct {
	calls command.Calls
	runs  []command.NewRun
	count int // tasks, joins and items
	size  int // approximate bytes
}

// fits reports whether one command can create all of it.
func (p *batchPart) fits() bool { return p.count <= command.MaxSubmit }

// cut divides a batch into parts that each fit one command: first the tasks, then the runs.
// A large run has several parts.
func (b *Batch) cut() ([]batchPart, error) {
	list := b.taskParts()
	for _, r := range b.runs {
		for n := range r.parts.list {
			run, err := r.part(n)
			if err != nil {
				return nil, err
			}
			// All parts except the last are full.
			count, size := maxPart, command.MaxCommand
			if n == len(r.parts.list)-1 {
				count, size = r.parts.count, r.parts.size+len(run.Meta)
			}
			last := len(list) - 1
			if last < 0 || list[last].count+count > command.MaxSubmit || list[last].size+size > command.MaxCommand {
				list, last = append(list, batchPart{}), last+1
			}
			p := &list[last]
			p.runs, p.count, p.size = append(p.runs, run), p.count+count, p.size+size
		}
		r.parts.list = nil
	}
	return list, nil
}

// callOverhead is the size of a call in a command without its payload and keys.
const callOverhead = 64

func callSize(c *command.Call) int {
	client := 0
	if c.Client != nil {
		client = len(c.Client.Text) + len(c.Client.Call) + 2
	}
	return callOverhead + client + len(c.Payload) + len(c.UniqueKey) + len(c.FairnessKey) +
		len(c.ConcurrencyKey) + len(c.Shadow) + len(c.Debounce.Key) + len(c.Throttle.Key) + 72*len(c.Blobs)
}

// taskParts divides the tasks of a batch into parts that each fit one command. Each part has
// the specs of its tasks.
func (b *Batch) taskParts() []batchPart {
	var parts []batchPart
	list, traced := b.calls.List, b.trace.Size()
	for len(list) > 0 {
		n, size := 0, 0
		specs := map[uint32]bool{}
		for n < len(list) && n < command.MaxSubmit {
			more := callSize(&list[n]) - traced
			if at := list[n].Spec; !specs[at] {
				specs[at] = true
				more += len(codec.Encode(&b.calls.Specs[at]))
			}
			if n > 0 && size+more > command.MaxCommand {
				break
			}
			n, size = n+1, size+more
		}
		parts = append(parts, batchPart{calls: b.callsOf(list[:n:n], n == len(b.calls.List)), count: n, size: size})
		list = list[n:]
	}
	return parts
}

// callsOf returns some calls of the batch with their specs.
func (b *Batch) callsOf(list []command.Call, whole bool) command.Calls {
	if whole || len(b.calls.Specs) == 1 {
		return command.Calls{Specs: b.calls.Specs, List: list}
	}
	p := command.Calls{List: list}
	at := make(map[uint32]uint32)
	for i := range list {
		n, ok := at[list[i].Spec]
		if !ok {
			n = uint32(len(p.Specs))
			at[list[i].Spec] = n
			p.Specs = append(p.Specs, b.calls.Specs[list[i].Spec])
		}
		list[i].Spec = n
	}
	return p
}
