package redact

import (
	"bytes"
	"iter"
	"slices"
)

// automaton finds many texts in one pass, with the algorithm of Aho and Corasick. It needs 13 bytes for each byte of the texts.
//
// A state is a prefix of a text, and 0 is the empty one. States are numbered breadth first, so the children of the state s are
// those from firstChild[s] up to firstChild[s+1]. For "ab", "ac" and "b", the states are "", "a", "b", "ab" and "ac".
type automaton struct {
	label      []byte // the last byte of the prefix
	firstChild []int32
	fallback   []int32 // the longest other state with which the prefix ends
	longest    []int32 // the length of the longest text with which it ends, or 0
}

// newAutomaton sorts the texts, of which none may be empty.
func newAutomaton(texts [][]byte) *automaton {
	slices.SortFunc(texts, bytes.Compare)
	n := 2
	for _, text := range texts {
		n += len(text)
	}
	a := &automaton{label: make([]byte, 1, n), firstChild: make([]int32, 0, n), fallback: make([]int32, 1, n), longest: make([]int32, 1, n)}
	level := [][][]byte{texts} // for each state of this depth, the texts that begin with it
	var deeper [][][]byte
	for depth := 0; len(level) > 0; depth++ {
		for _, group := range level {
			deeper = a.addChildren(deeper, group, depth)
		}
		level, deeper = deeper, level[:0]
	}
	a.firstChild = append(a.firstChild, int32(len(a.label)))
	return a
}

// addChildren adds the children of the next state, with which the sorted texts begin. It appends the texts of each to groups.
func (a *automaton) addChildren(groups [][][]byte, texts [][]byte, depth int) [][][]byte {
	parent := len(a.firstChild)
	a.firstChild = append(a.firstChild, int32(len(a.label)))
	for len(texts) > 0 && len(texts[0]) == depth {
		texts = texts[1:]
	}
	for len(texts) > 0 {
		label, n := texts[0][depth], 1
		for n < len(texts) && texts[n][depth] == label {
			n++
		}
		var fallback int32
		if parent > 0 {
			fallback = a.next(a.fallback[parent], label)
		}
		longest := a.longest[fallback]
		if len(texts[0]) == depth+1 {
			longest = int32(depth + 1)
		}
		a.label = append(a.label, label)
		a.fallback = append(a.fallback, fallback)
		a.longest = append(a.longest, longest)
		groups, texts = append(groups, texts[:n]), texts[n:]
	}
	return groups
}

func (a *automaton) next(state int32, c byte) int32 {
	for ; ; state = a.fallback[state] {
		first := a.firstChild[state]
		if i := bytes.IndexByte(a.label[first:a.firstChild[state+1]], c); i >= 0 {
			return first + int32(i)
		}
		if state == 0 {
			return 0
		}
	}
}

// matches returns the start and the end of the longest text that ends at each place in b.
func (a *automaton) matches(b []byte) iter.Seq2[int, int] {
	return func(yield func(start, end int) bool) {
		var state int32
		for i, c := range b {
			state = a.next(state, c)
			if n := int(a.longest[state]); n > 0 && !yield(i+1-n, i+1) {
				return
			}
		}
	}
}

// mask hides all texts in b. It joins overlapping matches first, so that it writes each byte only once.
func (a *automaton) mask(b []byte) {
	type span struct{ start, end int }
	var spans []span
	for start, end := range a.matches(b) {
		for len(spans) > 0 && spans[len(spans)-1].end >= start {
			start = min(start, spans[len(spans)-1].start)
			spans = spans[:len(spans)-1]
		}
		spans = append(spans, span{start, end})
	}
	for _, s := range spans {
		hide(b, s.start, s.end)
	}
}
