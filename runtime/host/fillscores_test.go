package host

import (
	"runtime"
	"slices"
	"testing"
	"time"
)

func TestFillsCores(t *testing.T) {
	l := &loop{now: int64(time.Hour)}
	forEachCore := func(count int, c *child) []*child {
		c.sent = make([]*job, 1)
		return slices.Repeat([]*child{c}, count*runtime.NumCPU())
	}
	waiting := forEachCore(50, &child{waitsSince: 1})
	for _, c := range []struct {
		name   string
		mean   time.Duration
		others []*child
		want   bool
	}{
		{"many have just begun", time.Second, forEachCore(3, &child{beganAt: l.now}), true},
		{"many have just woken up", time.Second, forEachCore(3, &child{wokeAt: l.now}), true},
		{"few compute", time.Second, forEachCore(1, &child{beganAt: l.now}), false},
		{"many compute for long", time.Second, forEachCore(3, &child{}), false},
		{"none will end soon", time.Hour, forEachCore(3, &child{wokeAt: l.now}), false},
	} {
		if got := l.fillsCores(&module{mean: int64(c.mean), children: slices.Concat(waiting, c.others)}); got != c.want {
			t.Errorf("%s: got %t", c.name, got)
		}
	}
}
