package main

import (
	"cmp"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// order says how sort compares lines.
type order struct {
	numeric, reverse, fold, human, version bool
	separator                              string
	keys                                   []key
}

// key is a part of the line that sort compares, such as -k 2,2n.
type key struct {
	first, last      int // fields, from 1. The last is 0 for the end of the line
	numeric, reverse bool
}

// sortLines is sort.
func sortLines(p *process) error {
	var o order
	set := p.flags()
	set.BoolVarP(&o.numeric, "numeric-sort", "n", false, "")
	set.BoolVarP(&o.reverse, "reverse", "r", false, "")
	set.BoolVarP(&o.fold, "ignore-case", "f", false, "")
	set.BoolVarP(&o.human, "human-numeric-sort", "h", false, "")
	set.BoolVarP(&o.version, "version-sort", "V", false, "")
	set.StringVarP(&o.separator, "field-separator", "t", "", "")
	unique, stable := set.BoolP("unique", "u", false, ""), set.BoolP("stable", "s", false, "")
	output := set.StringP("output", "o", "", "")
	keys := set.StringArrayP("key", "k", nil, "")
	if err := p.parse(set); err != nil {
		return err
	}
	for _, text := range *keys {
		k, err := parseKey(text)
		if err != nil {
			return err
		}
		o.keys = append(o.keys, k)
	}
	var lines []string
	if err := p.allLines(func(line string) error { lines = append(lines, line); return nil }); err != nil {
		return err
	}
	slices.SortStableFunc(lines, func(a, b string) int {
		c := o.compare(a, b)
		if c == 0 && !*stable && !*unique {
			c = reversed(strings.Compare(a, b), o.reverse)
		}
		return c
	})
	if *unique {
		lines = slices.CompactFunc(lines, func(a, b string) bool { return o.compare(a, b) == 0 })
	}
	text := strings.Join(append(lines, ""), "\n")
	if *output != "" {
		return os.WriteFile(p.use(accessReplace, *output), []byte(text), 0o644)
	}
	_, err := p.Stdout.Write([]byte(text))
	return err
}

var keyForm = regexp.MustCompile(`^(\d+)([nr]*)(?:,(\d+)([nr]*))?$`)

func parseKey(text string) (key, error) {
	m := keyForm.FindStringSubmatch(text)
	if m == nil {
		return key{}, fmt.Errorf("%w: %q is not a key such as 2,2n", errUsage, text)
	}
	first, _ := strconv.Atoi(m[1]) // digits
	last, _ := strconv.Atoi(m[3])  // digits, or empty
	options := m[2] + m[4]
	return key{first, last, strings.Contains(options, "n"), strings.Contains(options, "r")}, nil
}

func (o *order) compare(a, b string) int {
	if len(o.keys) == 0 {
		return reversed(o.values(a, b), o.reverse)
	}
	for _, k := range o.keys {
		by := o
		if k.numeric || k.reverse { // a key with options inherits none
			by = &order{numeric: k.numeric, reverse: k.reverse}
		}
		c := by.values(o.part(a, k), o.part(b, k))
		if c != 0 {
			return reversed(c, by.reverse)
		}
	}
	return 0
}

func reversed(c int, reverse bool) int {
	if reverse {
		return -c
	}
	return c
}

// part returns the fields of a key.
func (o *order) part(line string, k key) string {
	var fields []string
	separator := cmp.Or(o.separator, " ")
	if o.separator == "" {
		fields = strings.Fields(line)
	} else {
		fields = strings.Split(line, o.separator)
	}
	last := len(fields)
	if k.last > 0 {
		last = min(last, k.last)
	}
	if k.first < 1 || k.first > last {
		return ""
	}
	return strings.Join(fields[k.first-1:last], separator)
}

func (o *order) values(a, b string) int {
	switch {
	case o.human:
		return cmp.Compare(sizeOf(a), sizeOf(b))
	case o.numeric:
		return cmp.Compare(numberOf(a), numberOf(b))
	case o.version:
		return compareVersions(a, b)
	case o.fold:
		return strings.Compare(strings.ToUpper(a), strings.ToUpper(b))
	}
	return strings.Compare(a, b)
}

var leadingNumber = regexp.MustCompile(`^\s*[-+]?(\d+\.?\d*|\.\d+)`)

// numberOf returns the number at the beginning of a text, or 0.
func numberOf(text string) float64 {
	n, _ := strconv.ParseFloat(strings.TrimSpace(leadingNumber.FindString(text)), 64)
	return n
}

// sizeOf returns a number with a unit, such as 3K.
func sizeOf(text string) float64 {
	found := leadingNumber.FindString(text)
	if rest := strings.ToUpper(text[len(found):]); rest != "" {
		if unit := strings.IndexByte("KMGTPE", rest[0]); unit >= 0 {
			return numberOf(found) * float64(uint64(1)<<(10*(unit+1)))
		}
	}
	return numberOf(found)
}

var digits = regexp.MustCompile(`\d+|\D+`)

// compareVersions compares texts such as v1.9 and v1.10. Numbers in them count as numbers.
func compareVersions(a, b string) int {
	return slices.CompareFunc(digits.FindAllString(a, -1), digits.FindAllString(b, -1), func(x, y string) int {
		if isNumber(x) && isNumber(y) {
			return cmp.Compare(numberOf(x), numberOf(y))
		}
		return strings.Compare(x, y)
	})
}
