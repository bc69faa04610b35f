package main

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/spf13/pflag"
)

// countFlags defines the flags of head and tail, and accepts -5 as -n 5.
func (p *process) countFlags() (set *pflag.FlagSet, lines, bytes *string) {
	if len(p.args) > 0 && len(p.args[0]) > 1 && p.args[0][0] == '-' && isNumber(p.args[0][1:]) {
		p.args = slices.Concat([]string{"-n", p.args[0][1:]}, p.args[1:])
	}
	set = p.flags()
	return set, set.StringP("lines", "n", "10", ""), set.StringP("bytes", "c", "", "")
}

// head prints the first lines or bytes. With a negative number, it leaves out the last ones.
func head(p *process) error {
	set, lines, bytes := p.countFlags()
	if err := p.parse(set); err != nil {
		return err
	}
	if *bytes != "" {
		return p.part(*bytes, func(all []byte, n int) []byte { return all[:within(n, len(all))] })
	}
	n, err := strconv.Atoi(*lines)
	if err != nil {
		return fmt.Errorf("%w: %w", errUsage, err)
	}
	return p.withTitles(func(name string) error {
		left, held := n, []string(nil)
		return p.rawLines(name, func(line string) error {
			if n < 0 {
				if held = append(held, line); len(held) <= -n {
					return nil
				}
				line, held = held[0], held[1:]
			} else if left--; left < 0 {
				return errStop
			}
			return p.writeText(line)
		})
	})
}

// withTitles calls a function for each file. If there are several, it prints their names, as head and tail do.
func (p *process) withTitles(do func(name string) error) error {
	gap := ""
	for _, name := range p.files() {
		if len(p.args) > 1 {
			if err := p.writeLine(gap + "==> " + name + " <=="); err != nil {
				return err
			}
		}
		if err := do(name); err != nil {
			return err
		}
		gap = "\n"
	}
	return nil
}

// tailLines is tail: it prints the last lines or bytes. With +N, it starts at line or byte N.
func tailLines(p *process) error {
	set, lines, bytes := p.countFlags()
	if err := p.parse(set); err != nil {
		return err
	}
	if strings.HasPrefix(*bytes, "+") {
		return p.part(*bytes, func(all []byte, n int) []byte { return all[within(max(n-1, 0), len(all)):] })
	}
	if *bytes != "" {
		return p.part(*bytes, func(all []byte, n int) []byte { return all[len(all)-within(max(n, -n), len(all)):] })
	}
	n, err := strconv.Atoi(*lines)
	if err != nil {
		return fmt.Errorf("%w: %w", errUsage, err)
	}
	return p.withTitles(func(name string) error {
		if strings.HasPrefix(*lines, "+") {
			return p.from(name, n)
		}
		return p.last(name, max(n, -n))
	})
}

func (p *process) from(name string, first int) error {
	at := 0
	return p.rawLines(name, func(line string) error {
		if at++; at < first {
			return nil
		}
		return p.writeText(line)
	})
}

func (p *process) last(name string, n int) error {
	var held []string
	err := p.rawLines(name, func(line string) error {
		if held = append(held, line); len(held) > n {
			held = held[1:]
		}
		return nil
	})
	if err != nil || len(held) == 0 {
		return err
	}
	return p.writeText(strings.Join(held, ""))
}

// part prints a part of each file, which a number of bytes selects.
func (p *process) part(count string, of func(all []byte, n int) []byte) error {
	n, err := strconv.Atoi(count)
	if err != nil {
		return fmt.Errorf("%w: %w", errUsage, err)
	}
	return p.withTitles(func(name string) error {
		all, err := p.read(name)
		if err == nil {
			_, err = p.Stdout.Write(of(all, n))
		}
		return err
	})
}

// cat prints files. A missing one does not keep it from printing the others.
func cat(p *process) (failed error) {
	if err := p.parse(p.flags()); err != nil {
		return err
	}
	for _, name := range p.files() {
		file, err := p.open(name)
		if err == nil {
			_, err = io.Copy(p.Stdout, file)
			_ = file.Close() // it was only read
		}
		failed = cmp.Or(p.end(err), failed)
	}
	return failed
}

func (p *process) read(name string) ([]byte, error) {
	file, err := p.open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return io.ReadAll(file)
}

// within limits a number of bytes to those that exist. A negative number counts from the end.
func within(n, size int) int {
	if n < 0 {
		n += size
	}
	return max(0, min(n, size))
}

// tac prints lines in reverse order.
func tac(p *process) error {
	var all []string
	if err := p.allLines(func(line string) error { all = append(all, line); return nil }); err != nil {
		return err
	}
	for _, line := range slices.Backward(all) {
		if err := p.writeLine(line); err != nil {
			return err
		}
	}
	return nil
}

// tee writes stdin to files and to stdout.
func tee(p *process) error {
	set := p.flags()
	more := set.BoolP("append", "a", false, "")
	if err := p.parse(set); err != nil {
		return err
	}
	mode := os.O_CREATE | os.O_WRONLY | os.O_TRUNC
	if *more {
		mode = os.O_CREATE | os.O_WRONLY | os.O_APPEND
	}
	out := each{p.Stdout}
	for _, name := range p.args {
		file, err := p.script.open(p.ctx, name, mode, 0o644)
		if err != nil {
			return err
		}
		defer file.Close()
		out = append(out, file)
	}
	_, err := io.Copy(out, p.stdin())
	return err
}

// wc counts lines, words, characters and bytes.
func wc(p *process) error {
	set := p.flags()
	var chosen [4]bool
	set.BoolVarP(&chosen[0], "lines", "l", false, "")
	set.BoolVarP(&chosen[1], "words", "w", false, "")
	set.BoolVarP(&chosen[2], "chars", "m", false, "")
	set.BoolVarP(&chosen[3], "bytes", "c", false, "")
	if err := p.parse(set); err != nil {
		return err
	}
	if chosen == [4]bool{} {
		chosen = [4]bool{true, true, false, true}
	}
	var total [4]int
	for _, name := range p.files() {
		all, err := p.read(name)
		if err != nil {
			return err
		}
		counts := [4]int{strings.Count(string(all), "\n"), len(strings.Fields(string(all))), utf8.RuneCount(all), len(all)}
		for i, n := range counts {
			total[i] += n
		}
		if err := p.printCounts(counts, chosen, name); err != nil {
			return err
		}
	}
	if len(p.args) > 1 {
		return p.printCounts(total, chosen, "total")
	}
	return nil
}

func (p *process) printCounts(counts [4]int, chosen [4]bool, name string) error {
	var parts []string
	for i, n := range counts {
		if chosen[i] {
			parts = append(parts, strconv.Itoa(n))
		}
	}
	if len(p.args) > 0 {
		parts = append(parts, name)
	}
	return p.writeLine(strings.Join(parts, " "))
}
