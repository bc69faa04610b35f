package replica

import (
	"bytes"
	"encoding/binary"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
)

// severalPairs splits a text such as "id=7 day=2027-01-31" before its last NAME=VALUE.
var severalPairs = regexp.MustCompile(`^([\pL\w.-]+=.*[^, ])[, ]+([\pL\w.-]+=.+)$`)

// words are the parts of a text that one record must contain, folded. JSON can write all other characters as escapes.
type words struct {
	list   [][]byte // longest first
	buffer []byte
}

// wordsOf returns the words of one value in a text such as TASK(NAME=VALUE, …), because its other parts can be stored elsewhere.
// For "send(to=Ann@example.com", they are "example", "ann" and "com".
func wordsOf(text string) (w words) {
	text = text[strings.LastIndexAny(text, "(=")+1:]
	if end := strings.IndexAny(text, `,\`); end >= 0 {
		text = text[:end]
	}
	isSeparator := func(c rune) bool {
		isWordPart := unicode.IsLetter(c) || unicode.IsDigit(c) || c == '_'
		return c > unicode.MaxASCII || !isWordPart
	}
	for part := range strings.FieldsFuncSeq(text, isSeparator) {
		w.list = append(w.list, fold([]byte(part)))
	}
	slices.SortFunc(w.list, func(a, b []byte) int { return len(b) - len(a) })
	return w
}

// allIn reports whether a record contains all words, in any case. It is not safe for concurrent use.
func (w *words) allIn(record []byte) bool {
	w.buffer = fold(append(w.buffer[:0], record...))
	for _, word := range w.list {
		if !bytes.Contains(w.buffer, word) {
			return false
		}
	}
	return true
}

// fold sets the bit of lower case in all bytes. That also makes some other bytes equal, which only adds candidates.
func fold(b []byte) []byte {
	const (
		lowerCaseBit  = 'a' - 'A'
		lowerCaseBits = lowerCaseBit * 0x0101010101010101 // in eight bytes at once
	)
	rest := b
	for ; len(rest) >= 8; rest = rest[8:] {
		binary.LittleEndian.PutUint64(rest, binary.LittleEndian.Uint64(rest)|lowerCaseBits)
	}
	for i := range rest {
		rest[i] |= lowerCaseBit
	}
	return b
}

// prefilter selects the tasks and runs that can match, from the records of one kind. It may select too many, because the
// merger compares each candidate, but it must not miss a match. Each goroutine needs its own.
type prefilter struct {
	r        reader
	filter   *queue.Filter
	shortID  string // the text, if it can be the short form of an id
	lastPair string // the last of several pairs, or else the text
	words    words
	plans    map[queue.ID]bool // whether the graph of a workflow version can match
}

func (l *lister) newPrefilter() *prefilter {
	s := &prefilter{
		r:        l.r,
		filter:   &l.f,
		lastPair: severalPairs.ReplaceAllString(l.f.Text, "$2"),
		words:    wordsOf(l.f.Text),
		plans:    map[queue.ID]bool{},
	}
	if text := strings.ToLower(l.f.Text); strings.Trim(text, "0123456789abcdef.-") == "" {
		s.shortID = strings.ReplaceAll(text, "-", "")
	}
	return s
}

// searchedKinds lists the kinds of records that a search reads.
var searchedKinds = []byte{keys.KindLive, keys.KindFinished, keys.KindInput, keys.KindResult, keys.KindGraph, keys.KindEnded}

// selects reports whether the task of a record can match, and whether any task of its run can. A result can be an argument in its run.
func (s *prefilter) selects(kind byte, id queue.ID, record []byte) (task, run bool) {
	switch kind {
	case keys.KindInput:
		return s.canMatch(record), false
	case keys.KindResult:
		return false, s.words.allIn(record)
	case keys.KindGraph:
		return false, s.canMatch(record)
	case keys.KindEnded:
		v, err := state.DecodeRun(record)
		return false, err != nil || s.planCanMatch(v.GraphID)
	}
	return s.selectsTask(id, record)
}

// selectsTask implements selects for the main record of a task, which can include its result.
func (s *prefilter) selectsTask(id queue.ID, record []byte) (task, run bool) {
	hasWords := s.words.allIn(record)
	if !hasWords && !state.HasError(record) { // the words of an error can be missing in its record
		return id.IsShort(s.shortID), false
	}
	v, result, err := state.DecodeTask(record)
	if err != nil {
		return true, false // the comparison reports the error
	}
	if v.Spec.Namespace != s.filter.Namespace {
		return false, false
	}
	hasSeveralPairs := s.lastPair != s.filter.Text
	task = s.words.allIn([]byte(v.Spec.Name())) || v.Contains(s.filter.Text) || (hasSeveralPairs && v.Contains(s.lastPair))
	run = hasWords && !v.Run.IsZero() && s.words.allIn(result)
	return task, run
}

func (s *prefilter) canMatch(record []byte) bool {
	return queue.MayRedact(record) || s.words.allIn(record)
}

// planCanMatch reports whether the graph of a workflow version can match, or is unreadable. Many runs share it, so the
// result is cached.
func (s *prefilter) planCanMatch(plan queue.ID) bool {
	matches, cached := s.plans[plan]
	if cached || plan.IsZero() {
		return matches
	}
	err := s.r.store.Scan(keys.GraphPrefix(plan), nil, false, func(_, part []byte) bool {
		matches = s.canMatch(part)
		return !matches
	})
	s.plans[plan] = matches || err != nil
	return s.plans[plan]
}
