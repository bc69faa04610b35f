package host

import (
	"fmt"
	"testing"
)

// TestScripts_takeTurns keeps more modules busy than there are sandboxes. Each must
// get its share.
func TestScripts_takeTurns(t *testing.T) {
	h := newHost(t, withScripts, func(c *Config) { c.Concurrency = 2 })
	const modules, enough = 5, 100
	results := make(chan int, 1000)
	submit := func(m Module, i int) {
		h.Submit(call(m, "few", `{}`), func(r Result) { results <- i })
	}
	var all []Module
	for i := range modules {
		all = append(all, program(t, fmt.Sprint("turn", i)))
		for range 40 {
			submit(all[i], i)
		}
	}
	var count [modules]int
	for least, total := 0, 0; least < enough; total++ {
		i := <-results
		count[i]++
		submit(all[i], i)
		least = count[0]
		if total > 200_000 {
			t.Fatalf("attempts by module: %v", count)
		}
		for _, n := range count {
			least = min(least, n)
		}
	}
	t.Log(count)
	h.KillAll("revoked")
}
