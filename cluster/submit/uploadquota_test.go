package submit

import (
	"errors"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/queue"
)

// An upload uses space until the quota counts it or it is deleted. A small
// upload counts as more than its size, so that the number of uploads is
// limited, too.
func TestUploadLedger(t *testing.T) {
	const large = 10 * queue.MaxInline
	var l uploadLedger
	now := time.Unix(1, 0)
	counted := map[string]bool{}
	is := func(digest string) bool { return counted[digest] }
	expect := func(when string, want bool) {
		t.Helper()
		if got := l.isBelow("n", 2*large, now, is); got != want {
			t.Errorf("%s: below the limit: %v", when, got)
		}
	}
	expect("at first", true)
	if l.isBelow("n", 0, now, is) {
		t.Error("a namespace that has used up its quota has room")
	}
	l.add("n", "a", large, now, is)
	l.add("n", "a", large, now, is)
	expect("after the same upload twice", true)
	now = now.Add(time.Minute)
	l.add("n", "b", large, now, is)
	expect("after two uploads", false)
	if !l.isBelow("other", 1, now, is) {
		t.Error("another namespace has no room")
	}
	counted["b"] = true
	expect("once the quota counts one of them", true)
	for n := range 10 {
		l.add("n", string(rune('0'+n)), 1, now, is)
	}
	expect("after ten small uploads", false)
	now = now.Add(unusedFor)
	expect("once the first one was removed", true)
	now = now.Add(time.Second)
	expect("once all were removed", true)
	now = now.Add(unusedFor)
	l.add("other", "a", large, now, is)
	if len(l.of) != 1 {
		t.Errorf("%d namespaces are known", len(l.of))
	}
}

func TestWorkerUploads_areLimitedWhileNothingUsesThem(t *testing.T) {
	_, s := newTestCluster(t)
	w := s.UploadQuota.OfWorker("w1", []string{"sales"})
	w.Add("sha256:1", 127<<30)
	if w.Admit() != nil {
		t.Error("refused below the quota")
	}
	w.Add("sha256:2", 1<<30)
	if w.Admit() == nil {
		t.Error("accepted above the quota")
	}
	if err := errors.Join(s.UploadQuota.OfWorker("w2", []string{"sales"}).Admit(), s.UploadQuota.CheckUpload("w1")); err != nil {
		t.Errorf("others: %v", err)
	}
}

func TestRecentBlobs_countForAnHour(t *testing.T) {
	const size = leastRemembered
	var r recentBlobs
	for i, c := range []struct {
		minute            int64
		namespace, digest string
		want              bool
	}{
		{0, "n", "a", true}, {0, "n", "", true}, {0, "n", "", false}, {0, "other", "b", true},
		{30, "n", "a", true}, {60, "n", "b", false}, {70, "n", "b", true}, {70, "n", "c", false}, {100, "n", "c", true},
	} {
		if got := r.add(c.namespace, c.digest, size, 2*size, time.Unix(60*c.minute, 0)); got != c.want {
			t.Errorf("step %d: %v", i, got)
		}
	}
}
