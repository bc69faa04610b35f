package submit

import (
	"crypto/sha256"
	"encoding/json"
	"strconv"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// clientID returns the id that a client chose for a call, or nil. It must be called before
// defaults are added to the call, because they can change until the call is repeated.
func (b *submission) clientID(c *wire.Call) (*queue.ClientID, error) {
	switch {
	case c.ID == "":
		return nil, nil
	case !b.once:
		return nil, fieldError("id", "not allowed here, because the call runs several times")
	case !queue.ValidClientID(c.ID):
		return nil, fieldError("id", "must have 1 to "+strconv.Itoa(queue.MaxClientID)+" printable ASCII characters, without /")
	}
	text, err := json.Marshal(c)
	if err != nil {
		return nil, fieldError("id", "cannot compare the call with earlier ones: "+err.Error())
	}
	sum := sha256.Sum256(text)
	return &queue.ClientID{Text: c.ID, Call: [16]byte(sum[:16])}, nil
}

// ReuseIDs passes the ids that the client chose on to the new tasks if the earlier ones have
// ended.
func (b *submission) ReuseIDs() {
	for _, c := range b.clients {
		c.Reuse = true
	}
}

// Earlier finds the tasks of a request that was sent before. Its result is nil if no task has
// one of the ids that the client chose. Otherwise, it has the id of each task whose call has an
// id. Earlier returns an error if the request is another one.
func (b *submission) Earlier() (ids []queue.ID, err error) {
	return b.submitter.earlier(b.namespace, b.clients, b.unnamed)
}

// EarlierCall does the same for the command of a single call.
func (s *Submitter) EarlierCall(c *command.Submit) (ids []queue.ID, err error) {
	if client := c.Calls.List[0].Client; client != nil {
		return s.earlier(c.Namespace, []*queue.ClientID{client}, false)
	}
	return nil, nil
}

func (s *Submitter) earlier(namespace string, clients []*queue.ClientID, unnamed bool) (ids []queue.ID, err error) {
	known := ""
	for _, c := range clients {
		v, ok, err := s.cluster.ClientTask(namespace, c.Text)
		switch {
		case err != nil:
			return nil, err
		case !ok || c.Reuse && v.State.Final():
			continue
		case v.Client.Call != c.Call:
			return nil, Refuse(wire.CodeIdempotency, "the id %q belongs to another call: choose a new one", c.Text)
		}
		known = c.Text
		ids = append(ids, v.ID)
	}
	if ids != nil && (len(ids) != len(clients) || unnamed) {
		return nil, Refuse(wire.CodeIdempotency,
			"a task with the id %q exists, but not for all calls of this request: choose new ids, and give every call one", known)
	}
	return ids, nil
}
