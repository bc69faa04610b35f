package main

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// cut prints parts of lines: fields with -f and -d, characters with -c.
func cut(p *process) error {
	set := p.flags()
	fields, characters := set.StringP("fields", "f", "", ""), set.StringP("characters", "c", "", "")
	set.StringVarP(characters, "bytes", "b", "", "")
	delimiter := set.StringP("delimiter", "d", "\t", "")
	out := set.String("output-delimiter", "", "")
	onlyDelimited := set.BoolP("only-delimited", "s", false, "")
	if err := p.parse(set); err != nil {
		return err
	}
	chosen, err := parseRanges(cmp.Or(*fields, *characters))
	if err != nil {
		return err
	}
	if *characters != "" {
		return p.allLines(func(line string) error {
			parts := make([]string, len(line)) // GNU's cut counts bytes, even with -c
			for i := range parts {
				parts[i] = line[i : i+1]
			}
			return p.writeLine(strings.Join(chosen.of(parts), ""))
		})
	}
	if !set.Changed("output-delimiter") {
		*out = *delimiter
	}
	return p.allLines(func(line string) error {
		parts := strings.Split(line, *delimiter)
		if len(parts) == 1 {
			if *onlyDelimited {
				return nil
			}
			return p.writeLine(line)
		}
		return p.writeLine(strings.Join(chosen.of(parts), *out))
	})
}

// ranges are the positions that cut prints, such as 1,3-5.
type ranges [][2]int

func parseRanges(text string) (ranges, error) {
	var all ranges
	for part := range strings.SplitSeq(text, ",") {
		from, to, isRange := strings.Cut(part, "-")
		first, err := strconv.Atoi(cmp.Or(from, "1"))
		last := first
		if isRange && err == nil {
			last, err = strconv.Atoi(cmp.Or(to, "1000000000"))
		}
		if err != nil || first < 1 || part == "" || part == "-" {
			return nil, fmt.Errorf("%w: pass -f or -c with a list such as 1,3-5", errUsage)
		}
		all = append(all, [2]int{first, last})
	}
	return all, nil
}

func (r ranges) of(parts []string) []string {
	var chosen []string
	for i, part := range parts {
		if slices.ContainsFunc(r, func(one [2]int) bool { return one[0] <= i+1 && i+1 <= one[1] }) {
			chosen = append(chosen, part)
		}
	}
	return chosen
}

// uniq leaves out repeated lines.
func uniq(p *process) error {
	set := p.flags()
	count, repeated, unique := set.BoolP("count", "c", false, ""), set.BoolP("repeated", "d", false, ""), set.BoolP("unique", "u", false, "")
	fold := set.BoolP("ignore-case", "i", false, "")
	if err := p.parse(set); err != nil {
		return err
	}
	if len(p.args) > 1 {
		return fmt.Errorf("%w: redirect the output instead of naming its file", errUsage)
	}
	n, held := 0, ""
	flush := func() error {
		if n == 0 || *repeated && n == 1 || *unique && n > 1 {
			return nil
		}
		if *count {
			return p.writeLine(fmt.Sprintf("%7d %s", n, held))
		}
		return p.writeLine(held)
	}
	err := p.allLines(func(line string) error {
		if n > 0 && (line == held || *fold && strings.EqualFold(line, held)) {
			n++
			return nil
		}
		err := flush()
		n, held = 1, line
		return err
	})
	if err != nil {
		return err
	}
	return flush()
}

// tr replaces or deletes characters of stdin.
func tr(p *process) error {
	set := p.flags()
	remove, squeeze, complement := set.BoolP("delete", "d", false, ""), set.BoolP("squeeze-repeats", "s", false, ""), set.BoolP("complement", "c", false, "")
	if err := p.parse(set); err != nil {
		return err
	}
	if len(p.args) == 0 || len(p.args) == 1 && !*remove && !*squeeze {
		return fmt.Errorf("%w: pass two sets of characters", errUsage)
	}
	from, err1 := bytesOf(p.args[0])
	last, err2 := bytesOf(p.args[len(p.args)-1])
	text, err := io.ReadAll(p.stdin())
	if err := cmp.Or(err1, err2, err); err != nil {
		return err
	}
	if *complement {
		from = complementOf(from)
	}
	if len(p.args) == 1 {
		last = from
	}
	var out []byte
	for _, c := range text {
		if i := bytes.LastIndexByte(from, c); i >= 0 && *remove {
			continue
		} else if i >= 0 {
			c = last[min(i, len(last)-1)]
		}
		isRepeated := len(out) > 0 && out[len(out)-1] == c
		if !*squeeze || !isRepeated || !slices.Contains(last, c) {
			out = append(out, c)
		}
	}
	_, err = p.Stdout.Write(out)
	return err
}

func complementOf(set []byte) (others []byte) {
	for c := range 256 {
		if !slices.Contains(set, byte(c)) {
			others = append(others, byte(c))
		}
	}
	return others
}

var (
	classes = strings.NewReplacer("[:lower:]", "a-z", "[:upper:]", "A-Z", "[:digit:]", "0-9", "[:alpha:]", "A-Za-z", "[:alnum:]", "0-9A-Za-z",
		"[:space:]", "\t\n\v\f\r ", "[:blank:]", "\t ", "[:punct:]", "!-/:-@[-`{-~")
	// missingSet matches other classes, repetitions, and an escaped hyphen.
	missingSet = regexp.MustCompile(`\[[:=].+[:=]\]|\[.+\*\d*\]|\\-`)
	setEscape  = regexp.MustCompile(`\\([0-7]{1,3}|.)`)
)

// bytesOf returns the members of a set such as a-z or [:digit:]. GNU's tr knows no longer characters either.
func bytesOf(set string) (all []byte, err error) {
	text := classes.Replace(set)
	if text == "" || missingSet.MatchString(text) {
		return nil, fmt.Errorf("%w: the set %q", errUsage, set)
	}
	text = setEscape.ReplaceAllStringFunc(text, func(escape string) string {
		if n, err := strconv.ParseUint(escape[1:], 8, 8); err == nil {
			return string([]byte{byte(n)})
		}
		control, _ := strconv.Unquote(`"` + escape + `"`) // any other character stands for itself
		return cmp.Or(control, escape[1:])
	})
	for i := 0; i < len(text); i++ {
		all = append(all, text[i])
		if i+2 < len(text) && text[i+1] == '-' && text[i] <= text[i+2] {
			for c := text[i]; c < text[i+2]; c++ {
				all = append(all, c+1)
			}
			i += 2
		}
	}
	return all, nil
}
