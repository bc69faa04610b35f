package replica

import (
	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/queue"
)

// ClientTask finds a task by the id that a client chose. It returns the fields of the task's
// record.
func (r *Replica) ClientTask(namespace, text string) (v queue.View, ok bool, err error) {
	err = r.read(func(r reader) (err error) { v, ok, err = r.clientTask(namespace, text); return err })
	return v, ok, err
}

func (r reader) clientTask(namespace, text string) (queue.View, bool, error) {
	raw, err := r.get(state.AliasKey(r.opt.Shard, namespace, text))
	if raw == nil || err != nil {
		return queue.View{}, false, err
	}
	id, removed, err := state.DecodeAlias(raw)
	if err != nil || removed != 0 && removed <= r.machine.Now() {
		return queue.View{}, false, err
	}
	v, _, ok, err := r.taskState(namespace, id)
	if !ok || v.Client == nil || v.Client.Text != text {
		return queue.View{}, false, err
	}
	return v, true, nil
}
