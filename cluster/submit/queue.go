package submit

import (
	"encoding/json"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// QueueOptions is the body of a queue's document. The state machine does not need it.
type QueueOptions struct {
	ResultTTL wire.Duration `json:"result_ttl,omitempty"`
}

// JSON encodes the options.
func (o QueueOptions) JSON() []byte {
	raw, _ := json.Marshal(o) // durations can always be encoded
	return raw
}

// ReadQueueOptions decodes the body of a queue's document. An empty body has no options.
func ReadQueueOptions(raw []byte) (o QueueOptions) {
	if json.Unmarshal(raw, &o) != nil {
		return QueueOptions{}
	}
	return o
}

// QueueOptions returns the options of a queue.
func (s *Submitter) QueueOptions(namespace, name string) QueueOptions {
	d, ok := s.cluster.Document(command.KindQueue, namespace, name, 0)
	if !ok || len(d.Body) <= len("{}") {
		return QueueOptions{}
	}
	return ReadQueueOptions(d.Body)
}
