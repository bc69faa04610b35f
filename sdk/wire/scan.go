package wire

import (
	"bytes"
	"encoding/json"
	"hash/maphash"
	"math"
	"slices"
	"strconv"
	"unicode/utf8"
)

// scanner decodes and validates JSON in a single pass. encoding/json would walk
// a call three times and allocate memory for each field, and submission is the
// busiest path of a node.
type scanner struct {
	b     []byte
	i     int
	depth int // number of open objects and lists
	// keys holds the keys of the open objects that skipObject is in. An entry has the hash of a key in its upper half and
	// the key's offset in its lower half, so that a huge object costs only 8 bytes per key.
	keys      []uint64
	keyOffset int // where the key starts that member has returned last
}

func (s *scanner) fail(why string) error { return &SyntaxError{Offset: s.i, Reason: why} }

// utf8 returns an error if the text is not UTF-8, as JSON requires.
func (s *scanner) utf8() error {
	if utf8.Valid(s.b) {
		return nil
	}
	i := 0
	for i < len(s.b) {
		r, n := utf8.DecodeRune(s.b[i:])
		if r == utf8.RuneError && n <= 1 {
			break
		}
		i += n
	}
	return &SyntaxError{Offset: i, Reason: "a byte that is not valid UTF-8"}
}

func (s *scanner) space() {
	for s.i < len(s.b) {
		switch s.b[s.i] {
		case ' ', '\t', '\n', '\r':
			s.i++
		default:
			return
		}
	}
}

// peek returns the first byte of the next value, or 0 at the end.
func (s *scanner) peek() byte {
	s.space()
	if s.i < len(s.b) {
		return s.b[s.i]
	}
	return 0
}

// take consumes the byte c. It returns an error if another byte is next.
func (s *scanner) take(c byte) error {
	if s.peek() != c {
		return s.unexpected("'" + string(rune(c)) + "'")
	}
	s.i++
	return nil
}

func (s *scanner) unexpected(want string) error {
	if s.peek() == 0 && s.i >= len(s.b) {
		return s.fail("it ends where " + want + " should follow")
	}
	return s.fail("want " + want)
}

// end returns an error if anything follows the value.
func (s *scanner) end() error {
	s.peek()
	if s.i < len(s.b) {
		return s.fail("something follows the value")
	}
	return nil
}

// null consumes null if it is next.
func (s *scanner) null() bool {
	if s.peek() == 'n' && s.i+4 <= len(s.b) && string(s.b[s.i:s.i+4]) == "null" {
		s.i += 4
		return true
	}
	return false
}

// open consumes the bracket that starts an object or a list. expected describes the value for an error message.
func (s *scanner) open(bracket byte, expected string) error {
	if s.peek() != bracket {
		return s.want(expected)
	}
	if s.depth >= MaxDepth {
		return s.fail("nesting deeper than 200 levels")
	}
	s.depth++
	s.i++
	return nil
}

// members consumes an object. It calls read with each key, and read consumes the value.
func (s *scanner) members(expected string, read func(key []byte) error) error {
	if err := s.open('{', expected); err != nil {
		return err
	}
	for first := true; ; first = false {
		key, ok, err := s.member(first)
		if err != nil || !ok {
			s.depth--
			return err
		}
		if err := read(key); err != nil {
			return err
		}
	}
}

// elements consumes a list. It calls read with each index, and read consumes the element.
func (s *scanner) elements(expected string, read func(i int) error) error {
	if err := s.open('[', expected); err != nil {
		return err
	}
	for i := 0; ; i++ {
		ok, err := s.element(i == 0)
		if err != nil || !ok {
			s.depth--
			return err
		}
		if err := read(i); err != nil {
			return err
		}
	}
}

// member moves to the next member of an object, whose '{' is already consumed.
// It consumes the key and the colon, and returns the key. After the '}', it
// returns false.
func (s *scanner) member(first bool) (key []byte, ok bool, err error) {
	if s.peek() == '}' {
		s.i++
		return nil, false, nil
	}
	if !first {
		if s.peek() != ',' {
			return nil, false, s.unexpected("',' or '}'")
		}
		s.i++
	}
	if s.peek() != '"' {
		return nil, false, s.unexpected("a name in quotes")
	}
	s.keyOffset = s.i
	if key, err = s.text(); err != nil {
		return nil, false, err
	}
	return key, true, s.take(':')
}

// element moves to the next element of an array, whose '[' is already consumed.
// After the ']', it returns false.
func (s *scanner) element(first bool) (bool, error) {
	switch c := s.peek(); {
	case c == ']':
		s.i++
		return false, nil
	case first:
		return true, nil
	case c == ',':
		s.i++
		if s.peek() == ']' {
			return false, s.fail("a comma before the end of a list")
		}
		return true, nil
	}
	return false, s.unexpected("',' or ']'")
}

// quoted consumes a string and returns it with its quotes.
func (s *scanner) quoted() ([]byte, error) {
	start := s.i
	s.i++
	for s.i < len(s.b) {
		switch c := s.b[s.i]; {
		case c == '"':
			s.i++
			return s.b[start:s.i], nil
		case c < ' ':
			return nil, s.fail("a control character in a string")
		case c == '\\':
			if err := s.escape(); err != nil {
				return nil, err
			}
		default:
			s.i++
		}
	}
	return nil, s.fail("a string that does not end")
}

func (s *scanner) escape() error {
	s.i++
	if s.i >= len(s.b) {
		return s.fail("a string that does not end")
	}
	switch s.b[s.i] {
	case '"', '\\', '/', 'b', 'f', 'n', 'r', 't':
		s.i++
		return nil
	case 'u':
		for n := 1; n <= 4; n++ {
			if s.i+n >= len(s.b) || !hex(s.b[s.i+n]) {
				return s.fail(`\u without four hexadecimal digits`)
			}
		}
		s.i += 5
		return nil
	}
	return s.fail("an unknown escape in a string")
}

func hex(c byte) bool {
	return c >= '0' && c <= '9' || c >= 'a' && c <= 'f' || c >= 'A' && c <= 'F'
}

// text consumes a string and returns its content, which may alias the input.
func (s *scanner) text() ([]byte, error) {
	raw, err := s.quoted()
	if err != nil {
		return nil, err
	}
	inner := raw[1 : len(raw)-1]
	for _, c := range inner {
		if c == '\\' {
			var v string
			if err := json.Unmarshal(raw, &v); err != nil {
				return nil, s.fail("a damaged string")
			}
			return []byte(v), nil
		}
	}
	return inner, nil
}

// number consumes a number and returns its text.
func (s *scanner) number() ([]byte, error) {
	start := s.i
	if s.at() == '-' {
		s.i++
	}
	switch c := s.at(); {
	case c == '0':
		s.i++
	case c >= '1' && c <= '9':
		s.digits()
	default:
		return nil, s.fail("want a digit")
	}
	if s.at() == '.' {
		s.i++
		if !s.digits() {
			return nil, s.fail("want a digit after the point")
		}
	}
	if c := s.at(); c == 'e' || c == 'E' {
		s.i++
		if c := s.at(); c == '+' || c == '-' {
			s.i++
		}
		if !s.digits() {
			return nil, s.fail("want a digit in the exponent")
		}
	}
	return s.b[start:s.i], nil
}

func (s *scanner) at() byte {
	if s.i < len(s.b) {
		return s.b[s.i]
	}
	return 0
}

func (s *scanner) digits() bool {
	start := s.i
	for s.i < len(s.b) && s.b[s.i] >= '0' && s.b[s.i] <= '9' {
		s.i++
	}
	return s.i > start
}

// raw consumes and validates any value, and returns its bytes.
func (s *scanner) raw() ([]byte, error) {
	s.space()
	start := s.i
	if err := s.skip(); err != nil {
		return nil, err
	}
	return s.b[start:s.i:s.i], nil
}

func (s *scanner) skip() error {
	switch c := s.peek(); {
	case c == '{':
		return s.skipObject()
	case c == '[':
		return s.elements("a list", func(i int) error { return atIndex(i, s.skip()) })
	case c == '"':
		_, err := s.quoted()
		return err
	case s.atNumber():
		_, err := s.number()
		return err
	case c == 't':
		return s.word("true")
	case c == 'f':
		return s.word("false")
	case c == 'n':
		return s.word("null")
	}
	return s.unexpected("a value")
}

func (s *scanner) word(w string) error {
	if len(s.b)-s.i < len(w) || string(s.b[s.i:s.i+len(w)]) != w {
		return s.fail("want " + w)
	}
	s.i += len(w)
	return nil
}

// keySeed is random, so that nobody can prepare a body whose keys all have the same hash.
var keySeed = maphash.MakeSeed()

// skipObject consumes an object with arbitrary keys. It rejects repeated ones, because parsers disagree about which value
// counts: a schema could check one while the task reads the other.
func (s *scanner) skipObject() error {
	if s.keys == nil {
		s.keys = make([]uint64, 0, 8)
	}
	outer := len(s.keys)
	err := s.members("an object", func(key []byte) error {
		s.keys = append(s.keys, maphash.Bytes(keySeed, key)<<32|uint64(s.keyOffset))
		return atKey(key, s.skip())
	})
	if err != nil {
		return err
	}
	own := s.keys[outer:]
	s.keys = s.keys[:outer]
	slices.Sort(own) // keys with the same hash become neighbours
	for i := range own {
		for j := i + 1; j < len(own) && own[j]>>32 == own[i]>>32; j++ {
			if key := s.keyOf(own[i]); bytes.Equal(key, s.keyOf(own[j])) {
				return repeatedKey(key)
			}
		}
	}
	return nil
}

// keyOf returns the text of an entry of s.keys.
func (s *scanner) keyOf(entry uint64) []byte {
	again := scanner{b: s.b, i: int(uint32(entry))}
	key, _ := again.text() // it was valid the first time
	return key
}

// want returns an error for a value of the wrong type.
func (s *scanner) want(what string) error {
	found := "nothing"
	switch c := s.peek(); {
	case c == '"':
		found = "a string"
	case c == '{':
		found = "an object"
	case c == '[':
		found = "a list"
	case c == 't' || c == 'f':
		found = "true or false"
	case c == 'n':
		found = "null"
	case s.atNumber():
		found = "a number"
	}
	if err := s.skip(); err != nil {
		return err
	}
	return reason("must be %s, not %s", what, found)
}

func (s *scanner) string() (string, error) {
	if s.peek() != '"' {
		return "", s.want("a string")
	}
	b, err := s.text()
	return string(b), err
}

func (s *scanner) bool() (bool, error) {
	switch s.peek() {
	case 't':
		return true, s.word("true")
	case 'f':
		return false, s.word("false")
	}
	return false, s.want("true or false")
}

func (s *scanner) float(lowest, highest float64) (float64, error) {
	if !s.atNumber() {
		return 0, s.want("a number")
	}
	raw, err := s.number()
	if err != nil {
		return 0, err
	}
	f, err := strconv.ParseFloat(string(raw), 64)
	if err != nil || f < lowest || f > highest {
		return 0, reason("must be a number from %g to %g, not %s", lowest, highest, clip(string(raw)))
	}
	return f, nil
}

// numberOrString decodes a number or a string and returns its text.
func (s *scanner) numberOrString(what string) (string, error) {
	switch c := s.peek(); {
	case c == '"':
		b, err := s.text()
		return string(b), err
	case s.atNumber():
		b, err := s.number()
		return string(b), err
	}
	return "", s.want(what)
}

// atNumber reports whether a number is next.
func (s *scanner) atNumber() bool {
	c := s.peek()
	return c == '-' || c >= '0' && c <= '9'
}

func (s *scanner) int(limits Range) (int64, error) {
	if !s.atNumber() {
		return 0, s.want("a whole number")
	}
	raw, err := s.number()
	if err != nil {
		return 0, err
	}
	n, err := strconv.ParseInt(string(plainInteger(raw)), 10, 64)
	if err != nil || n < limits.Min || n > limits.Max {
		return 0, reason("must be a whole number from %d to %d, not %s", limits.Min, limits.Max, clip(string(raw)))
	}
	return n, nil
}

func (s *scanner) uint(highest uint64) (uint64, error) {
	if !s.atNumber() {
		return 0, s.want("a whole number of at least 0")
	}
	raw, err := s.number()
	if err != nil {
		return 0, err
	}
	n, err := strconv.ParseUint(string(plainInteger(raw)), 10, 64)
	if err != nil || n > highest {
		return 0, reason("must be a whole number of at least 0 and at most %d, not %s", highest, clip(string(raw)))
	}
	return n, nil
}

// plainInteger rewrites integers such as 3.0 and 1e2 with digits only. It returns other numbers unchanged, including
// those that are too large for a float64 to be exact.
func plainInteger(number []byte) []byte {
	if !bytes.ContainsAny(number, ".eE") {
		return number
	}
	f, err := strconv.ParseFloat(string(number), 64)
	if err != nil || f != math.Trunc(f) || math.Abs(f) >= 1<<53 {
		return number
	}
	return strconv.AppendInt(nil, int64(f), 10)
}
