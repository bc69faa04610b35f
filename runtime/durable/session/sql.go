package session

import (
	"regexp"
	"slices"
	"strings"
)

// effect is what a statement of PostgreSQL does to the transaction.
type effect byte

const (
	ordinary  effect = iota
	begins           // BEGIN
	commits          // COMMIT
	rollsBack        // ROLLBACK, but not to a savepoint
	discards         // DISCARD, whose form DISCARD ALL cannot run in a transaction
	copiesIn         // COPY FROM STDIN, which asks the driver for data
	unmarked         // two-phase commit and COMMIT AND CHAIN, which cannot have a marker
)

// statement describes what a statement may do to the transaction and the session, judging by its words.
// It can miss a change, such as SELECT INTO TEMP. A wait still finds that table, because it always asks the server.
type statement struct {
	effect         effect
	changesSession bool     // as in SET or LISTEN
	setsLocal      bool     // as in SET LOCAL
	callsCode      bool     // DO, CALL, or SELECT without FROM
	computesName   bool     // as in set_config('app.' || name, …)
	settings       []string // the words that may be names of custom settings
}

// Parts of the patterns below. Code can be nested in strings, so a quote may be repeated.
const (
	openingQuote     = `(?:e?'+|\$\w*\$)` // ', E' or $tag$
	closingQuote     = `(?:'+|\$\w*\$)`
	openingArguments = `"?\s*\(`            // after the name of a function, which may be quoted
	optionalSession  = `\s+(?:session\s+)?` // after SET
	setConfigCall    = `set_config` + openingArguments

	// literalName matches a first argument such as 'app.tenant'::text, with its comma.
	literalName = `\s*` + openingQuote + `[\w.]+` + closingQuote + `(?:::\w+)?\s*,`
	// localArguments matches arguments that end with true. They can contain two levels of parentheses.
	localArguments = `(?:[^()]|\((?:[^()]|\([^()]*\))*\))*,\s*true\s*\)`
	// executeString matches EXECUTE ' and EXECUTE format('.
	executeString = `execute\s+(?:\w+\s*\(\s*)?` + openingQuote
	// unfinishedName matches a name that runs into a placeholder or the end of the string, such as app.%I.
	unfinishedName = `"?(?:[\w"]+\.[\w".]*)?[%'$]`
)

// Go applies these patterns to the driver's SQL, and PostgreSQL to stored functions. They must mean the same to both.
const (
	// settingPattern captures app.tenant in SET app.tenant and in set_config('app.tenant', …).
	settingPattern = `(?i)set(?:_config` + openingArguments + `\s*` + openingQuote + `|` + optionalSession + `)([\w"]+\.[\w".]+)`
	// harmlessPattern finds the calls of set_config that have a literal name, or last only for the transaction.
	harmlessPattern = `(?i)` + setConfigCall + `(?:` + literalName + `|` + localArguments + `)`
	// computedPattern finds a computed name after those calls were removed: any other set_config, or a dynamic SET.
	computedPattern = `(?i)` + setConfigCall + `|` + executeString + `\s*set` + optionalSession + unfinishedName
)

var (
	settingRegexp  = regexp.MustCompile(settingPattern)
	harmlessRegexp = regexp.MustCompile(harmlessPattern)
	computedRegexp = regexp.MustCompile(computedPattern)
)

// statements splits sql at its semicolons, and classifies each statement that is not empty.
func statements(sql string) (list []statement) {
	words := make([]string, 0, 32)
	for token := range tokens(sql) {
		if token != ";" {
			words = append(words, strings.ToLower(token))
		} else if len(words) > 0 {
			list = append(list, classify(words))
			words = words[:0]
		}
	}
	if len(words) > 0 {
		list = append(list, classify(words))
	}
	// The session only needs the names, so the first statement that may set anything gets those of the whole request.
	first := slices.IndexFunc(list, func(s statement) bool { return s.changesSession || s.setsLocal || s.callsCode })
	if first >= 0 {
		list[first].findSettings(sql)
	}
	return list
}

// findSettings adds the custom settings in sql. Unlike classify, it also looks inside strings, such as the body of DO.
func (s *statement) findSettings(sql string) {
	if !strings.Contains(strings.ToLower(sql), "set") {
		return
	}
	s.computesName = computedRegexp.MatchString(harmlessRegexp.ReplaceAllString(sql, ""))
	for _, match := range settingRegexp.FindAllStringSubmatch(sql, -1) {
		name := strings.ToLower(strings.ReplaceAll(match[1], `"`, ""))
		s.settings = append(s.settings, strings.Clone(name))
	}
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

// classify describes a statement, given its tokens in lower case. There must be at least one.
func classify(words []string) (s statement) {
	has := func(word string) bool { return slices.Contains(words, word) }
	second := words[min(1, len(words)-1)]
	switch words[0] {
	case "begin", "start":
		s.effect = begins
	case "commit", "end":
		s.effect = commits
		chains := has("chain") && !has("no")
		if second == "prepared" || chains {
			s.effect = unmarked
		}
	case "rollback", "abort":
		if !has("to") {
			s.effect = rollsBack
		}
	case "prepare":
		s.changesSession = true
		if second == "transaction" {
			s.effect = unmarked
		}
	case "discard":
		s.effect = discards
		s.changesSession = true
	case "copy":
		if has("stdin") {
			s.effect = copiesIn
		}
	case "set":
		s.setsLocal = second == "local"
		s.changesSession = !s.setsLocal && second != "transaction" && second != "constraints"
		s.settings = settingNames(words[:min(3, len(words))])
		if has("authorization") || has("session_authorization") {
			s.settings = []string{"session_authorization"}
		}
	case "reset", "listen", "deallocate":
		s.changesSession = true
	case "declare", "create":
		isTemporary := has("temp") || has("temporary")
		s.changesSession = has("hold") || (isTemporary && !has("drop")) // WITH HOLD and ON COMMIT DROP
	case "do", "call":
		s.callsCode = true
	case "select":
		s.callsCode = len(words) > 1 && !has("from")
	}
	if has("set_config") || has("pg_catalog.set_config") || has(`"set_config"`) {
		// Its last argument says whether the setting is local. With neither word or both, it can be either.
		s.changesSession = has("false") || !has("true")
		s.setsLocal = has("true") || !has("false")
		s.settings = settingNames(words)
		s.callsCode = false
	}
	s.changesSession = s.changesSession || slices.ContainsFunc(words, func(w string) bool { return strings.Contains(w, "_advisory_lock") })
	return s
}

// settingNames returns the words that look like app.tenant. Comparing the first byte with '_' rules out numbers such as 1.5.
func settingNames(words []string) (names []string) {
	for _, w := range words {
		w = strings.Trim(w, `'"`)
		if len(w) < 100 && strings.Contains(w, ".") && w[0] >= '_' && wordEnd(w) == len(w) {
			names = append(names, strings.Clone(w))
		}
	}
	return names
}
