package chaos

import (
	"context"
	"math/rand/v2"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/hostile"
)

// maxNodeMemory is the most memory that the process of a node may have used, in bytes.
const maxNodeMemory = 1 << 30

// sendHostile sends a hostile request to a random server each second, until the context ends.
func sendHostile(ctx context.Context, t *testing.T, servers []*testnode.Node, seed uint64) {
	r, all := rand.New(rand.NewPCG(seed, 3)), hostile.Requests(guests.Echo+".main")
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for i := 0; ; i++ {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		q := all[i%len(all)]
		a, err := servers[r.IntN(len(servers))].Try(q.Method, q.Path+"?namespace="+namespace, strings.NewReader(q.Body), "Content-Type: "+q.Type)
		if err == nil && a.Status == 500 { // faults cause other errors
			t.Errorf("%s: %s", q.Name, a.Body)
		}
	}
}

// checkMemory checks the most memory that processes have used since their start. Call it before they end.
func checkMemory(t testing.TB, nodes ...*testnode.Node) {
	t.Helper()
	for _, n := range nodes {
		if runtime.GOOS != "linux" || !n.Running() {
			continue
		}
		if _, peak := n.RSS(); peak > maxNodeMemory {
			t.Errorf("the node at %s has used %d MiB of memory; the limit is %d MiB", n.HTTPAddr, peak>>20, maxNodeMemory>>20)
		}
	}
}
