package main

import (
	"bufio"
	"cmp"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

func basename(p *process) error {
	if len(p.args) > 0 && isOption(p.args[0]) { // a suffix can start with a hyphen, too
		if err := p.parse(p.flags()); err != nil {
			return err
		}
	}
	if len(p.args) == 0 {
		return fmt.Errorf("%w: pass a path", errUsage)
	}
	name := filepath.Base(p.args[0])
	if len(p.args) > 1 && name != p.args[1] {
		name = strings.TrimSuffix(name, p.args[1])
	}
	return p.writeLine(name)
}

func dirname(p *process) error {
	if err := p.parse(p.flags()); err != nil {
		return err
	}
	for _, path := range p.args {
		dir, _ := filepath.Split(strings.TrimRight(path, "/"))
		top := "."
		if filepath.IsAbs(path) {
			top = "/"
		}
		if err := p.writeLine(cmp.Or(strings.TrimRight(dir, "/"), top)); err != nil {
			return err
		}
	}
	return nil
}

func hostname(p *process) error { return p.writeLine("sandbox") }

func whoami(p *process) error { return p.writeLine(p.Env.Get("USER").String()) }

// nproc returns 1, because a sandbox runs one thread.
func nproc(p *process) error { return p.writeLine("1") }

func uname(p *process) error {
	if len(p.args) > 0 && p.args[0] == "-m" {
		return p.writeLine("wasm32")
	}
	return p.writeLine("WASI")
}

// seq prints numbers: seq [FIRST [STEP]] LAST.
func seq(p *process) error {
	set := p.flags()
	separator := set.StringP("separator", "s", "\n", "")
	width := set.BoolP("equal-width", "w", false, "")
	set.ParseErrorsAllowlist.UnknownFlags = false
	if len(p.args) > 0 && !isNumber(p.args[0]) {
		if err := p.parse(set); err != nil {
			return err
		}
	}
	bounds := [3]float64{1, 1, 0} // first, step and last
	decimals := 0
	for i, text := range p.args {
		n, err := strconv.ParseFloat(text, 64)
		if err != nil || len(p.args) > 3 {
			return fmt.Errorf("%w: pass FIRST, STEP and LAST as numbers", errUsage)
		}
		_, fraction, _ := strings.Cut(text, ".")
		decimals = max(decimals, len(fraction))
		bounds[placeOf(i, len(p.args))] = n
	}
	digits := 0
	if *width {
		digits = max(len(formatted(bounds[0], decimals)), len(formatted(bounds[2], decimals)))
	}
	return p.count(bounds, decimals, digits, *separator)
}

func (p *process) count(bounds [3]float64, decimals, digits int, separator string) error {
	first, step, last := bounds[0], bounds[1], bounds[2]
	if step == 0 {
		return fmt.Errorf("%w: the step is 0", errUsage)
	}
	n := int((last - first) / step * (1 + 1e-12)) // the last number counts even if it was rounded
	if (last-first)/step < 0 {
		return nil
	}
	line := bufio.NewWriter(p.Stdout) // so that the output of other jobs comes only between lines
	for i := range n + 1 {
		text := formatted(first+float64(i)*step, decimals)
		if missing := digits - len(text); missing > 0 {
			text = strings.Repeat("0", missing) + text
		}
		end := separator
		if i == n {
			end = "\n"
		}
		if _, err := line.WriteString(text + end); err != nil {
			return err
		}
		if strings.HasSuffix(end, "\n") {
			if err := line.Flush(); err != nil {
				return err
			}
		}
	}
	return nil
}

func isNumber(text string) bool {
	_, err := strconv.ParseFloat(text, 64)
	return err == nil
}

func formatted(n float64, decimals int) string { return strconv.FormatFloat(n, 'f', decimals, 64) }

// placeOf returns which number of first, step and last an argument of seq is.
func placeOf(i, count int) int {
	if i == count-1 {
		return 2
	}
	return i
}

// sleep waits: sleep 1.5 2m.
func sleep(p *process) error {
	var all time.Duration
	for _, text := range p.args {
		d, err := durationOf(text)
		if err != nil {
			return err
		}
		all += d
	}
	select {
	case <-time.After(all):
		return nil
	case <-p.ctx.Done():
		return p.ctx.Err()
	}
}

// durationOf reads a number of seconds, or a number with the unit s, m, h or d.
func durationOf(text string) (time.Duration, error) {
	units := map[byte]time.Duration{'s': time.Second, 'm': time.Minute, 'h': time.Hour, 'd': 24 * time.Hour}
	number, unit := text, time.Second
	if text != "" && units[text[len(text)-1]] != 0 {
		number, unit = text[:len(text)-1], units[text[len(text)-1]]
	}
	n, err := strconv.ParseFloat(number, 64)
	if err != nil || n < 0 {
		return 0, fmt.Errorf("%w: %q is not a time, such as 1.5 or 2m", errUsage, text)
	}
	return time.Duration(n * float64(unit)), nil
}
