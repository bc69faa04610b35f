package terminal

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
)

func exampleTable() *Table {
	t := NewTable("TASK", "STATE", "?QUEUE", "?>TOOK", "?EMPTY", "ID", "ERROR")
	t.Row("mail.render", "failure", "mail", "1.5s", "", "9c41e07b", "no template for 漢字漢字 in the folder "+strings.Repeat("x", 200))
	t.Row("sums.main", "success, paused", "default", "12s", "", "3e0a11f2", "")
	return t
}

// TestTable_fitsTheTerminal checks that no line is too long, and that the most useful
// columns stay.
func TestTable_fitsTheTerminal(t *testing.T) {
	for width, columns := range map[int]string{
		200: "TASK STATE QUEUE TOOK ID ERROR",
		100: "TASK STATE QUEUE TOOK ID ERROR",
		80:  "TASK STATE QUEUE TOOK ID ERROR",
		60:  "TASK STATE ID ERROR",
		20:  "TASK STATE ID ERROR",
	} {
		var b bytes.Buffer
		if err := exampleTable().Write(&b, screenOf(width)); err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(b.String()) {
			if n := TextWidth(strings.TrimSuffix(line, "\n")); n > max(width, 40) {
				t.Errorf("%d columns: a line needs %d: %s", width, n, line)
			}
		}
		heads, _, _ := strings.Cut(b.String(), "\n")
		if got := strings.Join(strings.Fields(heads), " "); got != columns {
			t.Errorf("%d columns: got %s, want %s", width, got, columns)
		}
	}
}

func TestTable_isCompleteInAPipe(t *testing.T) {
	var b bytes.Buffer
	if err := exampleTable().Write(&b, Screen{}); err != nil {
		t.Fatal(err)
	}
	for _, part := range []string{"EMPTY", strings.Repeat("x", 200), "default"} {
		if !strings.Contains(b.String(), part) {
			t.Errorf("lacks %s:\n%s", part, b.String())
		}
	}
	if strings.Contains(b.String(), "\x1b") {
		t.Error("a pipe gets colours")
	}
}

func TestTable_coloursStates(t *testing.T) {
	s := screenOf(80)
	s.colours = true
	var b bytes.Buffer
	if err := exampleTable().Write(&b, s); err != nil {
		t.Fatal(err)
	}
	for _, part := range []string{"\x1b[1mTASK\x1b[0m", "\x1b[31mfailure\x1b[0m", "\x1b[33msuccess, paused\x1b[0m"} {
		if !strings.Contains(b.String(), part) {
			t.Errorf("lacks %q:\n%q", part, b.String())
		}
	}
}

func TestTerminal_getsNoForeignControlCharacters(t *testing.T) {
	const text, want = "\x1b[1m£\"\u009b2J\"\x1b]0;title\x1b\x1b[0m", "\x1b[1m£\"\\u009b2J\"\\u001b]0;title\\u001b\x1b[0m"
	for cut := range len(text) {
		var b strings.Builder
		w := Screen{Terminal: true}.Guard(&b)
		fmt.Fprint(w, text[:cut])
		fmt.Fprint(w, text[cut:])
		if b.String() != want {
			t.Errorf("cut after %d bytes: %q", cut, b.String())
		}
	}
	var b strings.Builder
	f := &Fields{}
	f.Add("\x1b[2Jname", "value")
	if err := f.Write(&b, Screen{}); err != nil || b.String() != "[2Jname  value\n" {
		t.Errorf("%q, %v", b.String(), err)
	}
}

func screenOf(columns int) Screen {
	return Screen{Terminal: true, Size: func() (int, int) { return columns, 24 }}
}
