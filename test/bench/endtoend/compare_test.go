//go:build linux

package endtoend

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
)

// compare runs every measurement alternately with two programs, and prints the
// ratios of the pairs. Consecutive rounds run under the same conditions. So the
// ratios are reliable even if individual values vary by half.
func (b *bench) compare(ctx context.Context, rounds int, only, base string) error {
	sides := [2]*bench{b, {t: b.t, bin: base, figures: map[string]*figure{}}}
	defer sides[1].close()
	for _, m := range measures {
		if m.name == "fsync" || !m.taken(only) {
			continue
		}
		for round := range rounds {
			fmt.Fprintf(os.Stderr, "%s %d/%d\n", m.name, round+1, rounds)
			for turn := range sides {
				side := sides[(turn+round)%2] // alternate which side is first
				err := m.run(ctx, side)
				side.close()
				if err != nil {
					return fmt.Errorf("%s with %s: %w", m.name, side.bin, err)
				}
			}
		}
	}
	b.ratios(sides[1])
	return nil
}

// ratios prints one row for each value that both programs have.
func (b *bench) ratios(base *bench) {
	fmt.Printf("\n%-52s %10s %10s  %-5s %7s %15s\n", "measure", "now", "base", "unit", "ratio", "spread")
	worse := 0
	for _, name := range b.order {
		now, then := b.figures[name], base.figures[name]
		if then == nil || len(then.values) != len(now.values) {
			continue
		}
		r := ratiosOf(now.values, then.values)
		verdict := ""
		if worseBeyondSpread(r, now.unit) {
			verdict = "  worse"
			worse++
		}
		fmt.Printf("%-52s %10.4g %10.4g  %-5s %7.2f %7.2f – %.2f%s\n", name, median(now.values), median(then.values), now.unit,
			median(r), slices.Min(r), slices.Max(r), verdict)
	}
	fmt.Printf("\n%d rows are worse in every pair of rounds. A ratio is now / base: for /s more is better, for ms and MiB less.\n", worse)
}

func ratiosOf(now, then []float64) []float64 {
	r := make([]float64, len(now))
	for i := range now {
		r[i] = now[i] / then[i]
	}
	return r
}

// worseBeyondSpread reports whether every pair of rounds was worse than the
// base. Fewer than three pairs are not conclusive.
func worseBeyondSpread(ratios []float64, unit string) bool {
	if len(ratios) < 3 {
		return false
	}
	if strings.HasSuffix(unit, "/s") {
		return slices.Max(ratios) < 1
	}
	return slices.Min(ratios) > 1
}

func median(v []float64) float64 {
	sorted := slices.Sorted(slices.Values(v))
	n := len(sorted)
	return (sorted[(n-1)/2] + sorted[n/2]) / 2
}
