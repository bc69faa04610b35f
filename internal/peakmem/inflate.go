package peakmem

import "strings"

// Inflate repeats the part of a text between « and » until the text has about size bytes. A fuzzer keeps its inputs short,
// but only long ones show that work is quadratic.
func Inflate(text string, size int) string {
	before, rest, _ := strings.Cut(text, "«")
	part, after, _ := strings.Cut(rest, "»")
	return before + strings.Repeat(part, max(0, size-len(text))/max(1, len(part))) + after
}
