package resources

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/windrow-dev/windrow/cluster/store"
)

// The node logs once that the disk is low, and once that it is not low any
// more.
func TestDisk_logsChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var text bytes.Buffer
		free := int64(1 << 30)
		w := Disk{log: slog.New(slog.NewTextHandler(&text, nil)), node: "n7", read: func() (store.Space, error) {
			return store.Space{Free: free, Limit: 512 << 20, Low: free < 512<<20}, nil
		}}
		for _, free = range []int64{1 << 30, 300 << 20, 200 << 20, 100 << 20, 1 << 30, 1 << 30} {
			<-time.After(cacheAge)
			why := w.LowDisk()
			if (why != "") != (free < 512<<20) || why != "" && !strings.Contains(why, "512 MiB") {
				t.Errorf("with %s free: %q", MiB(free), why)
			}
		}
		if n := strings.Count(text.String(), "\n"); n != 2 {
			t.Errorf("%d lines:\n%s", n, text.String())
		}
	})
}
