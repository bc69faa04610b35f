package state

import (
	"fmt"

	"github.com/windrow-dev/windrow/queue"
)

// Sink stores the machine's records. The goroutine that applies the log calls
// it in log order. Its records reach the disk together with the applied index,
// or not at all. Callers must not change keys and values afterwards.
type Sink interface {
	Put(key, value []byte)
	Delete(key []byte)
	// Expire allows the sink to delete every key in TaskKeys(shard, id,
	// attempts) once the machine's time has reached at. Readers ignore the keys
	// from then on.
	Expire(shard uint16, at int64, id queue.ID, attempts uint32)
	// ExpireRun does the same for a run: every key that starts with one of
	// RunKeys(shard, id) may be deleted.
	ExpireRun(shard uint16, at int64, id queue.ID, tasks uint32)
}

// CheckRecord returns an error if a record exceeds the limits of a sink. The store accepts
// larger values, so that none can stop a server. The sinks of tests refuse them.
func CheckRecord(key, value []byte) error {
	switch {
	case len(key) < 3 || len(key) > queue.MaxKey:
		return fmt.Errorf("a key of %d bytes", len(key))
	case len(value) > queue.MaxRecord:
		return fmt.Errorf("a value of %d bytes under kind %q", len(value), key[2])
	}
	return nil
}
