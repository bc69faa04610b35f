package session

import (
	"iter"
	"strings"
)

// maxToken is the length in bytes from which a token is skipped. Such a token is data, and not a keyword or a name.
const maxToken = 200

// tokens yields the words, quoted strings and semicolons of PostgreSQL's SQL. It skips comments, dollar-quoted strings,
// numbers and operators. For example, SET a.b = ';' /* c */; has the four tokens SET, a.b, ';' and the last semicolon.
//
// It must agree with the server on where strings and comments end, or a COMMIT could pass unnoticed.
// See "Lexical Structure" in PostgreSQL's manual.
func tokens(sql string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for sql != "" {
			var token string
			token, sql = cutToken(sql)
			if token != "" && len(token) < maxToken && !yield(token) {
				return
			}
		}
	}
}

// cutToken consumes at least one byte. The token is empty if these bytes are skipped.
func cutToken(sql string) (token, rest string) {
	var end int
	switch c := sql[0]; {
	case c == ';':
		end = 1
	case c == '\'', c == '"': // a doubled quote yields two strings, which cover the same bytes as one
		end = indexAfter(sql, 1, sql[:1])
	case strings.HasPrefix(sql, "e'"), strings.HasPrefix(sql, "E'"):
		sql = sql[1:]
		end = escapeStringEnd(sql)
	case isWordStart(c):
		end = wordEnd(sql)
	default:
		return "", sql[skippedEnd(sql):]
	}
	return sql[:end], sql[end:]
}

func isWordStart(c byte) bool {
	return ('a' <= c && c <= 'z') || ('A' <= c && c <= 'Z') || c == '_' || c >= 0x80
}

// isWordPart includes the dot, so that a qualified name is one word.
func isWordPart(c byte) bool {
	return isWordStart(c) || ('0' <= c && c <= '9') || c == '.' || c == '$'
}

func wordEnd(sql string) int {
	end := 0
	for end < len(sql) && isWordPart(sql[end]) {
		end++
	}
	return end
}

// indexAfter returns the index after the first delimiter in sql[from:], or len(sql).
func indexAfter(sql string, from int, delimiter string) int {
	if i := strings.Index(sql[from:], delimiter); i >= 0 {
		return from + i + len(delimiter)
	}
	return len(sql)
}

// escapeStringEnd returns the end of a string in which a backslash escapes the next byte. sql starts at its quote.
func escapeStringEnd(sql string) int {
	for i := 1; i < len(sql); i++ {
		switch {
		case sql[i] == '\\', strings.HasPrefix(sql[i:], "''"):
			i++
		case sql[i] == '\'':
			// A string on the next line continues this one, and its backslashes are escapes too.
			next := i + 1
			for next < len(sql) && (sql[next] <= ' ' || strings.HasPrefix(sql[next:], "--")) {
				next += skippedEnd(sql[next:])
			}
			if !strings.HasPrefix(sql[next:], "'") {
				return i + 1
			}
			i = next
		}
	}
	return len(sql)
}

// skippedEnd returns the end of the comment or dollar-quoted string at the start of sql, or else 1.
func skippedEnd(sql string) int {
	switch {
	case strings.HasPrefix(sql, "--"):
		line := sql[:indexAfter(sql, 2, "\n")]
		return indexAfter(line, 2, "\r") // a carriage return also ends it
	case strings.HasPrefix(sql, "/*"):
		return blockCommentEnd(sql)
	case len(sql) > 1 && sql[0] == '$' && (sql[1] == '$' || isWordStart(sql[1])): // $$ or $tag$, but not $1
		tag := sql[:indexAfter(sql, 1, "$")]
		return indexAfter(sql, len(tag), tag)
	}
	return 1
}

// blockCommentEnd returns the end of a comment, which can contain other comments.
func blockCommentEnd(sql string) int {
	end := len("/*")
	for depth := 1; depth > 0 && end < len(sql); {
		switch {
		case strings.HasPrefix(sql[end:], "/*"):
			depth++
			end += 2
		case strings.HasPrefix(sql[end:], "*/"):
			depth--
			end += 2
		default:
			end++
		}
	}
	return end
}
