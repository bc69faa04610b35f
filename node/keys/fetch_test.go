package keys

import (
	"context"
	"maps"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestAskMajority(t *testing.T) {
	const never = 1000
	for _, c := range []struct {
		name        string
		answersFrom map[string]int // the first round in which each other server answers
		rounds      int            // 0: until the context ends
	}{
		{"all answer", map[string]int{"a": 1, "b": 1}, 1},
		{"one of three is lost", map[string]int{"a": never, "b": 1}, 1},
		{"the others are still starting", map[string]int{"a": 5, "b": 3}, 3},
		{"one answer is too few for five", map[string]int{"a": 1, "b": 2, "c": never, "d": never}, 2},
		{"nobody answers", map[string]int{"a": never}, 0},
		{"a single server", nil, 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				round := 0
				others := func() []string {
					round++
					return slices.Sorted(maps.Keys(c.answersFrom))
				}
				askMajority(ctx, others, func(ctx context.Context, addr string) bool {
					if round < c.answersFrom[addr] {
						<-ctx.Done()
					}
					return ctx.Err() == nil
				})
				if ctx.Err() != nil {
					round = 0
				}
				if round != c.rounds {
					t.Errorf("returned after round %d, want %d", round, c.rounds)
				}
			})
		})
	}
}
