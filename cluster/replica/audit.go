package replica

import (
	"bytes"
	"errors"

	"github.com/windrow-dev/windrow/cluster/state/audit"
	"github.com/windrow-dev/windrow/cluster/state/keys"
)

// Audit calls take for the entries of the audit log before the given number, newest first,
// until take returns false. The slices are valid only during the call.
func (r *Replica) Audit(before uint64, take func(number uint64, hash, text []byte) bool) error {
	more := true
	return r.readInSteps(func(r reader) error {
		if !more {
			return nil
		}
		var bad error
		err := r.store.Scan(keys.Prefix(r.opt.Shard, keys.KindAudit), audit.Key(r.opt.Shard, before), true, func(k, v []byte) bool {
			number, hash, text, err := audit.Decode(bytes.Clone(k), v)
			if err != nil {
				bad = err
				return false
			}
			if number < before { // after a restore, it continues with the next entry
				before, more = number, take(number, hash, text)
			}
			return more
		})
		return errors.Join(err, bad)
	})
}
