package main

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// table contains rows and headings. On a terminal, its lines fit the width.
type table struct {
	heads []string
	// right contains the right-aligned columns, which have numbers.
	right map[int]bool
	// optional contains the columns that a narrow terminal omits.
	optional map[int]bool
	rows     [][]string
}

// newTable returns a table with the given headings, the most useful columns
// first. A heading that begins with "?" makes its column optional, and one with
// ">" right-aligned. "?>" does both.
func newTable(heads ...string) *table {
	t := &table{right: map[int]bool{}, optional: map[int]bool{}}
	for i, h := range heads {
		h, t.optional[i] = strings.CutPrefix(h, "?")
		h, t.right[i] = strings.CutPrefix(h, ">")
		t.heads = append(t.heads, h)
	}
	return t
}

// row adds a row. Empty cells are shown as a dash.
func (t *table) row(cells ...string) {
	for i, c := range cells {
		if c = strings.TrimRight(clean(c), " "); c == "" {
			c = "-"
		}
		cells[i] = c
	}
	t.rows = append(t.rows, cells)
}

// limit removes the last rows if there are more than n, and says how many.
func (t *table) limit(n int) {
	if hidden := len(t.rows) - n; hidden > 0 {
		t.rows = t.rows[:n]
		t.heads[0] += fmt.Sprintf(" (%d more)", hidden)
	}
}

// write prints the table. On a terminal, headings and states are highlighted.
func (t *table) write(w io.Writer, s screen) error {
	var b strings.Builder
	t.format(&b, s)
	_, err := io.WriteString(w, b.String())
	return err
}

// format adds the lines of the table to b.
func (t *table) format(b *strings.Builder, s screen) {
	widths := t.widths(s.width())
	t.line(b, widths, t.heads, func(int, string) colour { return bold }, s)
	for _, row := range t.rows {
		t.line(b, widths, row, t.cellColour, s)
	}
}

// cellColour highlights states. An error of a failed task needs no colour, because
// its state has one.
func (t *table) cellColour(column int, text string) colour {
	if t.heads[column] == "STATE" {
		return stateColour(text)
	}
	return plainText
}

func (t *table) line(b *strings.Builder, widths []int, row []string, colourOf func(int, string) colour, s screen) {
	var text strings.Builder
	last := len(widths) - 1
	for last > 0 && widths[last] == 0 {
		last--
	}
	for i, c := range row {
		if widths[i] == 0 {
			continue
		}
		look := colourOf(i, c)
		c = cut(c, widths[i])
		pad := strings.Repeat(" ", widths[i]-textWidth(c))
		c = s.paint(look, c)
		switch {
		case t.right[i]:
			text.WriteString(pad + c)
		case i == last:
			text.WriteString(c)
		default:
			text.WriteString(c + pad)
		}
		if i < last {
			text.WriteString(columnGap)
		}
	}
	b.WriteString(strings.TrimRight(text.String(), " ") + "\n")
}

const columnGap = "  "

// Long texts are cut to usefulWidth before optional columns are omitted, and afterwards
// to minWidth. Texts up to shortText, such as dates, are cut last.
const (
	usefulWidth = 24
	shortText   = 17
	minWidth    = 8
)

// widths returns the width of each column, so that a line has at most limit
// columns; 0 means no limit. An omitted column has the width 0.
func (t *table) widths(limit int) []int {
	widths := make([]int, len(t.heads))
	for i, h := range t.heads {
		widths[i] = textWidth(h)
		empty := true
		for _, row := range t.rows {
			widths[i] = max(widths[i], textWidth(row[i]))
			empty = empty && row[i] == "-"
		}
		if limit > 0 && empty && t.optional[i] && len(t.rows) > 0 {
			widths[i] = 0
		}
	}
	if limit == 0 {
		return widths
	}
	for i := len(widths) - 1; i > 0 && lineWidth(widths, usefulWidth) > limit; i-- {
		if t.optional[i] {
			widths[i] = 0
		}
	}
	long := slices.Clone(widths)
	for i, w := range widths {
		if w <= shortText {
			long[i] = 0
		}
	}
	shrink(widths, long, limit)
	shrink(widths, slices.Clone(widths), limit)
	return widths
}

// shrink makes the widest of some columns narrower until the line fits.
func shrink(widths, some []int, limit int) {
	for lineWidth(widths, limit) > limit {
		widest := slices.Index(some, slices.Max(some))
		if some[widest] <= minWidth {
			return
		}
		some[widest] = min(some[widest], limit) - 1
		widths[widest] = some[widest]
	}
}

// lineWidth returns the width of a line if no column is wider than limit.
func lineWidth(widths []int, limit int) int {
	sum := -len(columnGap)
	for _, w := range widths {
		if w > 0 {
			sum += min(w, limit) + len(columnGap)
		}
	}
	return sum
}

// fields is a list of properties, one per line.
type fields struct{ lines [][2]string }

// add adds a property unless its value is empty.
func (f *fields) add(name, value string) {
	if value != "" {
		f.lines = append(f.lines, [2]string{name, value})
	}
}

// write prints the properties with aligned values.
func (f *fields) write(w io.Writer, s screen) error {
	width := 0
	for i := range f.lines {
		f.lines[i][0] = clean(f.lines[i][0]) // users choose some names
		width = max(width, len(f.lines[i][0]))
	}
	var b strings.Builder
	for _, l := range f.lines {
		indent := "\n" + strings.Repeat(" ", width+2)
		value := strings.ReplaceAll(cleanLines(l[1]), "\n", indent)
		if l[0] == "State" {
			value = s.paint(stateColour(value), value)
		}
		b.WriteString(l[0] + strings.Repeat(" ", width-len(l[0])) + "  " + value + "\n")
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// clean makes untrusted text safe for one line of a terminal. It removes
// control characters.
func clean(s string) string {
	return strings.Map(func(r rune) rune {
		if r == '\n' || r == '\t' {
			return ' '
		}
		return visible(r)
	}, s)
}

// cleanLines works like clean for text with several lines.
func cleanLines(s string) string {
	return strings.Map(func(r rune) rune {
		if r == '\n' || r == '\t' {
			return r
		}
		return visible(r)
	}, s)
}

func visible(r rune) rune {
	if unicode.IsControl(r) || r == '\u202e' || r == '\u2066' || r == '\u2067' || r == '\u2068' {
		return -1
	}
	return r
}

// short truncates text to n characters.
func short(s string, n int) string {
	if utf8.RuneCountInString(s) <= n {
		return s
	}
	return string([]rune(s)[:n-1]) + "…"
}

func quote(s string) string { return "`" + s + "`" }
