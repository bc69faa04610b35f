package main

import (
	"fmt"
	"regexp"
	"strings"
)

// compilePattern compiles a regular expression of grep or sed. In basic ones, characters
// such as + and ( are only special after a backslash.
func compilePattern(text string, extended, fold bool) (*regexp.Regexp, error) {
	var out strings.Builder
	if fold {
		out.WriteString("(?i)")
	}
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\' && i+1 < len(text):
			i++
			out.WriteString(escaped(text[i], extended))
		case c == '[':
			end := bracketEnd(text, i)
			out.WriteString("[" + strings.ReplaceAll(text[i+1:end], `\`, `\\`))
			i = end - 1
		case !extended && (strings.IndexByte("(){}|+?", c) >= 0 || c == '*' && (i == 0 || text[:i] == "^")):
			out.WriteString(`\` + string(c))
		default:
			out.WriteByte(c)
		}
	}
	re, err := regexp.Compile(out.String())
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errUsage, err)
	}
	re.Longest() // as POSIX requires
	return re, nil
}

// escaped returns what a character after a backslash means to package regexp.
func escaped(c byte, extended bool) string {
	switch {
	case c == '<' || c == '>':
		return `\b`
	case !extended && strings.IndexByte("(){}|+?", c) >= 0, c == '/':
		return string(c)
	}
	return `\` + string(c)
}

// bracketEnd returns the position after the set of characters that begins at start.
func bracketEnd(text string, start int) int {
	i := start + 1
	for i < len(text) && (text[i] == '^' && i == start+1 || text[i] == ']' && strings.Trim(text[start+1:i], "^") == "") {
		i++
	}
	for i < len(text) && text[i] != ']' {
		if strings.HasPrefix(text[i:], "[:") {
			if n := strings.Index(text[i:], ":]"); n > 0 {
				i += n + 1
			}
		}
		i++
	}
	return min(i+1, len(text))
}
