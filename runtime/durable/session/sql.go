package session

import (
	"iter"
	"regexp"
	"slices"
	"strings"
)

// effect is what a statement of PostgreSQL does to the transaction.
type effect byte

const (
	ordinary  effect = iota
	begins           // a transaction
	commits          // it
	rollsBack        // all of it
	discards         // the state of the session, which is possible only outside of a transaction
	copiesIn         // it asks the driver for data
	unmarked         // it commits in a way that cannot have a marker
)

// statement is what matters of a statement.
type statement struct {
	effect effect
	// changes reports that it can change the session, local that it can have settings for the transaction, and calls that it only calls code.
	changes, local, calls bool
	// settings has the words that can be names of the user's own settings, which PostgreSQL does not list.
	settings []string
	computes bool // it sets one whose name is not in the text
}

// Both Go and PostgreSQL read these patterns.
const (
	// settingPattern finds the name of a custom setting where code sets it.
	settingPattern = `(?i)set(?:_config"?\s*\(\s*(?:e?'+|\$\w*\$)|\s+(?:session\s+)?)([\w"]+\.[\w".]+)`
	// harmlessPattern finds the calls of set_config that have a literal name, or last only for the transaction.
	harmlessPattern = `(?i)set_config"?\s*\((?:\s*(?:e?'+|\$\w*\$)[\w.]+(?:'+|\$\w*\$)(?:::\w+)?\s*,|(?:[^()]|\((?:[^()]|\([^()]*\))*\))*,\s*true\s*\))`
	// computedPattern finds a computed name in code without those calls.
	computedPattern = `(?i)set_config"?\s*\(|execute\s+(?:\w+\s*\(\s*)?(?:e?'+|\$\w*\$)\s*set\s+(?:session\s+)?"?(?:[\w"]+\.[\w".]*)?[%'$]`
)

var setting, harmless, computed = regexp.MustCompile(settingPattern), regexp.MustCompile(harmlessPattern), regexp.MustCompile(computedPattern)

// statements returns the statements of a text.
func statements(sql string) (list []statement) {
	words := make([]string, 0, 32)
	end := func() {
		if len(words) > 0 {
			list, words = append(list, classify(words)), words[:0]
		}
	}
	for token := range tokens(sql) {
		if token == ";" {
			end()
		} else {
			words = append(words, strings.ToLower(token))
		}
	}
	end()
	if i := slices.IndexFunc(list, func(s statement) bool { return s.changes || s.local || s.calls }); i >= 0 && strings.Contains(strings.ToLower(sql), "set") {
		list[i].computes = computed.MatchString(harmless.ReplaceAllString(sql, ""))
		for _, found := range setting.FindAllStringSubmatch(sql, -1) { // also in quotes, such as those of DO
			list[i].settings = append(list[i].settings, strings.Clone(strings.ToLower(strings.ReplaceAll(found[1], `"`, ""))))
		}
	}
	return list
}

// isPlain quickly recognizes most statements that only read or write rows. The text is in lower case.
func isPlain(sql string) bool {
	first, _, _ := strings.Cut(sql, " ")
	writesRows := first == "insert" || first == "update" || first == "delete"
	readsRows := first == "select" && strings.Contains(sql, " from ")
	if !writesRows && !readsRows {
		return false
	}
	return !strings.Contains(sql, ";") && !strings.Contains(sql, "_lock") && !strings.Contains(sql, "set_config")
}

func classify(words []string) (s statement) {
	has := func(word string) bool { return slices.Contains(words, word) }
	second := words[min(1, len(words)-1)]
	switch words[0] {
	case "begin", "start":
		s.effect = begins
	case "commit", "end":
		s.effect = commits
		if second == "prepared" || has("chain") && !has("no") {
			s.effect = unmarked
		}
	case "rollback", "abort":
		if !has("to") {
			s.effect = rollsBack
		}
	case "prepare":
		s.changes = true
		if second == "transaction" {
			s.effect = unmarked
		}
	case "discard":
		s.effect, s.changes = discards, true
	case "copy":
		if has("stdin") {
			s.effect = copiesIn
		}
	case "set":
		s.local = second == "local"
		s.changes = !s.local && second != "transaction" && second != "constraints"
		s.settings = settingNames(words[:min(3, len(words))])
		if has("authorization") || has("session_authorization") {
			s.settings = []string{"session_authorization"}
		}
	case "reset", "listen", "deallocate":
		s.changes = true
	case "declare", "create":
		s.changes = has("hold") || (has("temp") || has("temporary")) && !has("drop") // ON COMMIT DROP
	case "do", "call":
		s.calls = true
	case "select":
		s.calls = len(words) > 1 && !has("from")
	}
	if has("set_config") || has("pg_catalog.set_config") || has(`"set_config"`) { // without true or false, it can be either
		s.changes, s.local, s.settings = has("false") || !has("true"), has("true") || !has("false"), settingNames(words)
		s.calls = false
	}
	s.changes = s.changes || slices.ContainsFunc(words, func(w string) bool { return strings.Contains(w, "_advisory_lock") })
	return s
}

// settingNames returns the words that look like app.tenant.
func settingNames(words []string) (names []string) {
	for _, w := range words {
		w = strings.Trim(w, `'"`)
		if len(w) < 100 && strings.Contains(w, ".") && w[0] >= '_' && wordEnd(w, 0) == len(w) {
			names = append(names, strings.Clone(w))
		}
	}
	return names
}

func isLetter(c byte) bool { return 'a' <= c|0x20 && c|0x20 <= 'z' || c == '_' || c >= 0x80 }

func wordEnd(sql string, i int) int {
	for i < len(sql) && (isLetter(sql[i]) || '0' <= sql[i] && sql[i] <= '9' || sql[i] == '.' || sql[i] == '$') {
		i++
	}
	return i
}

// tokens yields words, short quoted texts and semicolons. See "Lexical Structure" in the manual of PostgreSQL.
func tokens(sql string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for n := 0; n < len(sql); {
			sql, n = sql[n:], 1
			c := sql[0]
			switch {
			case c == '\'', c == '"':
				n = after(sql, 1, sql[:1])
			case c|0x20 == 'e' && strings.HasPrefix(sql[1:], "'"):
				n, sql = escapedEnd(sql[1:]), sql[1:]
			case isLetter(c):
				n = wordEnd(sql, 0)
			case c != ';':
				n = ignored(sql)
				continue
			}
			if n < 200 && !yield(sql[:n]) {
				return
			}
		}
	}
}

// after returns the end of the next delimiter from an index on.
func after(sql string, from int, delimiter string) int {
	if i := strings.Index(sql[from:], delimiter); i >= 0 {
		return from + i + len(delimiter)
	}
	return len(sql)
}

// escapedEnd returns the end of a quoted text in which backslashes count.
func escapedEnd(sql string) int {
	for i := 1; i < len(sql); i++ {
		if sql[i] == '\\' || strings.HasPrefix(sql[i:], "''") {
			i++
		} else if sql[i] == '\'' {
			next := i + 1 // the text continues in another one on the next line
			for next < len(sql) && (sql[next] <= ' ' || strings.HasPrefix(sql[next:], "--")) {
				next += ignored(sql[next:])
			}
			if !strings.HasPrefix(sql[next:], "'") {
				return i + 1
			}
			i = next
		}
	}
	return len(sql)
}

// ignored returns the length of a comment, of a text in dollar quotes, or 1.
func ignored(sql string) int {
	switch {
	case strings.HasPrefix(sql, "--"):
		line := after(sql, 2, "\n")
		return after(sql[:line], 2, "\r")
	case strings.HasPrefix(sql, "/*"):
		i := 2
		for depth := 1; depth > 0 && i < len(sql); i++ {
			if strings.HasPrefix(sql[i:], "/*") {
				depth, i = depth+1, i+1
			} else if strings.HasPrefix(sql[i:], "*/") {
				depth, i = depth-1, i+1
			}
		}
		return i
	case sql[0] == '$' && len(sql) > 1 && (sql[1] == '$' || isLetter(sql[1])):
		tag := after(sql, 1, "$")
		return after(sql, tag, sql[:tag])
	}
	return 1
}
