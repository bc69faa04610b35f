package queue

import (
	"regexp"
	"strings"
)

// Finds reports whether a search finds a text, in any case. NAME=VALUE finds only the whole name with the whole value, also as a
// field of an object, and with or without quotes. NAME can be a path such as customer.id. All other searches find any part.
func Finds(search, text string) bool {
	name, value, _ := strings.Cut(strings.ToLower(search), "=")
	if name == "" || value == "" || strings.ContainsAny(name, "(, ") || strings.ContainsAny(value, ",)") {
		return ContainsFold(text, search)
	}
	text = strings.ToLower(text)
	if len(value) > 1 && value[0] == '\'' && value[len(value)-1] == '\'' { // as Python writes a string
		if containsWhole(text, name+"="+value) {
			return true
		}
		value = `"` + value[1:len(value)-1] + `"`
	}
	for _, start := range []string{name + "=", `"` + name + `": `} {
		if containsWhole(text, start+value) || containsWhole(text, start+`"`+value+`"`) {
			return true
		}
	}
	return strings.Contains(text, value) && hasValueAt(text, name, value)
}

// callTokens matches the names, values and braces in a text such as f(a={"b": [1, "c"]}).
var callTokens = regexp.MustCompile(`"(?:[^"\\]|\\.)*"(?:: )?|[{}\[\]]|[^\s,"=(){}\[\]]+=?`)

// hasValueAt reports whether an object or a list in the text of a call has a value at a path that ends with name.
func hasValueAt(text, name, value string) bool {
	path := []string{""} // ".NAME" for each open object, and "" for each open list
	for _, token := range callTokens.FindAllString(text, -1) {
		switch {
		case token == "{" || token == "[":
			path = append(path, "")
		case token == "}" || token == "]":
			path = path[:max(1, len(path)-1)]
		case strings.HasSuffix(token, "=") || strings.HasSuffix(token, ": "):
			path[len(path)-1] = "." + strings.Trim(token, `"=: `)
		case len(path) > 1 && (token == value || token == `"`+value+`"`) && strings.HasSuffix(strings.Join(path, ""), "."+name):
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

// Clip shortens a text for people to at most limit bytes of whole characters, and marks the cut.
func Clip(text string, limit int) string {
	if len(text) <= limit {
		return text
	}
	return strings.ToValidUTF8(text[:limit], "") + "…"
}
