package queue

import "strings"

// Finds reports whether a search finds a text, in any case. NAME=VALUE finds only the whole name with the whole value, also as a
// field of an object, and with or without quotes. All other searches find any part.
func Finds(search, text string) bool {
	name, value, _ := strings.Cut(strings.ToLower(search), "=")
	if name == "" || value == "" || strings.ContainsAny(name, "(, ") || strings.ContainsAny(value, ",)") {
		return ContainsFold(text, search)
	}
	text = strings.ToLower(text)
	for _, start := range []string{name + "=", `"` + name + `": `} {
		if containsWhole(text, start+value) || containsWhole(text, start+`"`+value+`"`) {
			return true
		}
	}
	return false
}

// containsWhole reports whether a text contains a part that neither begins nor ends inside a word or a number. Both are in lower case.
func containsWhole(text, part string) bool {
	inWord := func(i int) bool {
		return i >= 0 && i < len(text) && (text[i] >= 0x80 || strings.IndexByte("abcdefghijklmnopqrstuvwxyz0123456789_", text[i]) >= 0)
	}
	joins := func(i int) bool { return inWord(i-1) && inWord(i) }
	for start := 0; ; start++ {
		i := strings.Index(text[start:], part)
		if i < 0 {
			return false
		}
		start += i
		end := start + len(part)
		continues := joins(end) || inWord(end+1) && (text[end] == '.' || text[end] == '-')
		if !joins(start) && !continues {
			return true
		}
	}
}
