package doctor

import (
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/node/resources"
)

func TestHealth_warnsBeforeItFails(t *testing.T) {
	const day = 24 * time.Hour
	for _, x := range []struct {
		left time.Duration
		heap resources.Heap
		want string
	}{
		{31 * day, resources.Heap{Live: 500}, ""},
		{31 * day, resources.Heap{Live: 80, Limit: 100}, ""},
		{29 * day, resources.Heap{Live: 81, Limit: 100}, "warning warning"},
		{time.Hour, resources.Heap{Live: 100, Limit: 100}, "error error"},
		{-time.Hour, resources.Heap{}, "error"},
	} {
		var r Report
		checkExpiry(&r, time.Now().Add(x.left))
		checkMemory(&r, x.heap)
		var severities []string
		for _, f := range r.Findings {
			severities = append(severities, f.Severity)
		}
		if strings.Join(severities, " ") != x.want {
			t.Errorf("%+v: %+v", x, r.Findings)
		}
	}
}
