package terminal

import (
	"io"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Table contains rows and headings. On a terminal, its lines fit the width.
type Table struct {
	Heads []string
	// right contains the right-aligned columns, which have numbers.
	right map[int]bool
	// Optional contains the columns that a narrow terminal omits.
	Optional map[int]bool
	Rows     [][]string
}

// NewTable returns a table with the given headings, the most useful columns
// first. A heading that begins with "?" makes its column optional, and one with
// ">" right-aligned. "?>" does both.
func NewTable(heads ...string) *Table {
	t := &Table{right: map[int]bool{}, Optional: map[int]bool{}}
	for i, h := range heads {
		h, t.Optional[i] = strings.CutPrefix(h, "?")
		h, t.right[i] = strings.CutPrefix(h, ">")
		t.Heads = append(t.Heads, h)
	}
	return t
}

// Row adds a row. Empty cells are shown as a dash.
func (t *Table) Row(cells ...string) {
	for i, c := range cells {
		c = strings.TrimRight(Clean(c), " ")
		if c == "" {
			c = "-"
		}
		cells[i] = c
	}
	t.Rows = append(t.Rows, cells)
}

// Write prints the table. On a terminal, headings and states are highlighted.
func (t *Table) Write(w io.Writer, s Screen) error {
	var b strings.Builder
	t.Format(&b, s)
	_, err := io.WriteString(w, b.String())
	return err
}

// Format adds the lines of the table to b.
func (t *Table) Format(b *strings.Builder, s Screen) {
	widths := t.Widths(s.Width())
	t.line(b, widths, t.Heads, func(int, string) Colour { return Bold }, s)
	for _, row := range t.Rows {
		t.line(b, widths, row, t.cellColour, s)
	}
}

// cellColour highlights states. An error of a failed task needs no colour, because
// its state has one.
func (t *Table) cellColour(column int, text string) Colour {
	if t.Heads[column] == "STATE" {
		return StateColour(text)
	}
	return plainText
}

func (t *Table) line(b *strings.Builder, widths []int, row []string, colourOf func(int, string) Colour, s Screen) {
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
		c = Cut(c, widths[i])
		pad := strings.Repeat(" ", widths[i]-TextWidth(c))
		c = s.Paint(look, c)
		switch {
		case t.right[i]:
			text.WriteString(pad + c)
		case i == last:
			text.WriteString(c)
		default:
			text.WriteString(c + pad)
		}
		if i < last {
			text.WriteString(ColumnGap)
		}
	}
	b.WriteString(strings.TrimRight(text.String(), " ") + "\n")
}

// ColumnGap separates the columns of a table.
const ColumnGap = "  "

// Long texts are cut to usefulWidth before optional columns are omitted, and afterwards
// to minWidth. Texts up to shortText, such as dates, are cut last.
const (
	UsefulWidth = 24
	shortText   = 17
	minWidth    = 8
)

// Widths returns the width of each column, so that a line has at most limit
// columns; 0 means no limit. An omitted column has the width 0.
func (t *Table) Widths(limit int) []int {
	widths := make([]int, len(t.Heads))
	for i, h := range t.Heads {
		widths[i] = TextWidth(h)
		empty := true
		for _, row := range t.Rows {
			widths[i] = max(widths[i], TextWidth(row[i]))
			empty = empty && row[i] == "-"
		}
		if limit > 0 && empty && t.Optional[i] && len(t.Rows) > 0 {
			widths[i] = 0
		}
	}
	if limit == 0 {
		return widths
	}
	for i := len(widths) - 1; i > 0 && LineWidth(widths, UsefulWidth) > limit; i-- {
		if t.Optional[i] {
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
	for LineWidth(widths, limit) > limit {
		widest := slices.Index(some, slices.Max(some))
		if some[widest] <= minWidth {
			return
		}
		some[widest] = min(some[widest], limit) - 1
		widths[widest] = some[widest]
	}
}

// LineWidth returns the width of a line if no column is wider than limit.
func LineWidth(widths []int, limit int) int {
	sum := -len(ColumnGap)
	for _, w := range widths {
		if w > 0 {
			sum += min(w, limit) + len(ColumnGap)
		}
	}
	return sum
}

// Fields is a list of properties, one per line.
type Fields struct{ lines [][2]string }

// Add adds a property unless its value is empty.
func (f *Fields) Add(name, value string) {
	if value != "" {
		f.lines = append(f.lines, [2]string{name, value})
	}
}

// Write prints the properties with aligned values.
func (f *Fields) Write(w io.Writer, s Screen) error {
	width := 0
	for i := range f.lines {
		f.lines[i][0] = Clean(f.lines[i][0]) // users choose some names
		width = max(width, len(f.lines[i][0]))
	}
	var b strings.Builder
	for _, l := range f.lines {
		indent := "\n" + strings.Repeat(" ", width+2)
		value := strings.ReplaceAll(CleanLines(l[1]), "\n", indent)
		if l[0] == "State" {
			value = s.Paint(StateColour(value), value)
		}
		b.WriteString(l[0] + strings.Repeat(" ", width-len(l[0])) + "  " + value + "\n")
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// Clean makes untrusted text safe for one line of a terminal. It removes
// control characters.
func Clean(s string) string {
	return strings.Map(func(r rune) rune {
		if r == '\n' || r == '\t' {
			return ' '
		}
		return visible(r)
	}, s)
}

// CleanLines works like clean for text with several lines.
func CleanLines(s string) string {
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

// Short truncates text to n characters.
func Short(s string, n int) string {
	if utf8.RuneCountInString(s) <= n {
		return s
	}
	return string([]rune(s)[:n-1]) + "…"
}

// Quote marks a command or a name within a message.
func Quote(s string) string { return "`" + s + "`" }
