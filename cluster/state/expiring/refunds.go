package expiring

import (
	"encoding/binary"

	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
)

// maxRefunds is the number of refunds that are remembered. Each takes about 70 bytes of memory.
const maxRefunds = 100_000

// refunds remembers the newest refunds. Older ones do not matter to a proposer that has read after them, because it
// would not have found their records.
type refunds struct {
	entry *entry.Entry
	list  []refundRecord // oldest first
	ids   map[queue.ID]bool
}

type refundRecord struct {
	Number uint64 // counts the refunds
	Index  uint64 // of the log entry
	ID     queue.ID
}

func (r *refundRecord) key() []byte {
	return binary.BigEndian.AppendUint64(keys.Prefix(keys.KindRefund), r.Number)
}

// claim records a refund. It returns false if the id may have had one since the log index readAfter.
func (x *refunds) claim(id queue.ID, readAfter uint64) bool {
	full := len(x.list) >= maxRefunds
	if x.ids[id] || full && readAfter < x.list[0].Index {
		return false
	}
	if full {
		x.entry.Delete(x.list[0].key())
		delete(x.ids, x.list[0].ID)
		x.list = x.list[1:]
	}
	r := refundRecord{Index: x.entry.Index, ID: id}
	if len(x.list) > 0 {
		r.Number = x.list[len(x.list)-1].Number + 1
	}
	x.add(r)
	x.entry.Put(r.key(), codec.Encode(&r))
	return true
}

func (x *refunds) add(r refundRecord) {
	x.list = append(x.list, r)
	x.ids[r.ID] = true
}

func (x *refunds) load(value []byte) error {
	r, err := codec.Decode[refundRecord](value)
	if err == nil {
		x.add(r)
	}
	return err
}
