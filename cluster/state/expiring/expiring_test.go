package expiring

import (
	"math/rand/v2"
	"testing"

	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/state/quota"
	"github.com/windrow-dev/windrow/queue"
)

type discard struct{ keys.Sink }

func (discard) Put(_, _ []byte) {}
func (discard) Delete([]byte)   {}

func newTable() Table { return New(new(entry.New(discard{})), quota.NewTable()) }

func TestTable_staysSmallWithAnyRetentions(t *testing.T) {
	x, random := newTable(), rand.New(rand.NewPCG(1, 2))
	for range 200_000 {
		x.entry.Now += 1e8
		x.entry.Budget = 10
		ttl := 1 + random.Int64N(1<<(20+random.IntN(42)))
		until := x.Until(x.entry.After(ttl))
		if late := until - x.entry.After(ttl); late < 0 || late > max(ttl/32, 1<<secondBits) {
			t.Fatalf("a retention of %d ns counts for %d ns more", ttl, late)
		}
		x.Add("a", queue.Charge{Bytes: 1, Until: until})
		x.Sweep()
	}
	if len(x.sums) > 2000 {
		t.Errorf("there are %d sums", len(x.sums))
	}
}

func TestRefund_happensOnceEvenIfItIsForgotten(t *testing.T) {
	x, one := newTable(), queue.Charge{Bytes: 1, Until: 1}
	x.Add("a", queue.Charge{Bytes: maxRefunds + 10, Until: 1})
	for n := range uint32(maxRefunds + 1) {
		x.entry.Index++
		x.Refund("a", queue.ID{}.Plus(n), one, x.entry.Index-1)
		x.Refund("a", queue.ID{}, one, 0)
	}
	if left := x.quotas.Of("a").Bytes; left != 9 || len(x.refunds.ids) != maxRefunds {
		t.Errorf("%d bytes are left, and %d refunds are remembered", left, len(x.refunds.ids))
	}
}
