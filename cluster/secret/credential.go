package secret

import (
	"regexp"
	"slices"
	"strings"
)

// A connection stores all headers and most extra settings encrypted, because each one could be a
// credential. But most are not, and values such as an API version or a tenant also occur in the
// data of responses. These expressions tell them apart.
var (
	credentialName = regexp.MustCompile(
		`(?i)auth($|[^o]|ori[sz])|bearer|cookie|credential|jwt|key|pass|private|pwd|secret|session|signature|token|(^|[-_])(dsn|pin|sas|sig|sign)$`)
	identifierName = regexp.MustCompile(`(?i)^accept|^content-|account|agent|organi[sz]ation|project|tenant|version|workspace`)
	longWord       = regexp.MustCompile(`[\w+=-]{16,}`)
	randomPart     = regexp.MustCompile(`[a-zA-Z][0-9]+[a-zA-Z]|[0-9][a-zA-Z]+[0-9]|[a-z][A-Z]{2,}[a-z]+[A-Z]|[0-9]{16}`)
	urlPassword    = regexp.MustCompile(`://[^/\s]*:[^/\s]*@`)
)

// credentialsIn returns the credentials in the value of a header or of an extra setting. The value
// is one if its name says so, or if it looks like a generated key and its name does not say that
// it is an identifier.
func credentialsIn(name, value string) []string {
	if !credentialName.MatchString(name) && (identifierName.MatchString(name) || !looksGenerated(value)) {
		return nil
	}
	found := []string{value}
	// A system can return the key of "Token KEY" without the scheme.
	if _, key, ok := strings.Cut(value, " "); ok && strings.HasSuffix(strings.ToLower(name), "authorization") {
		found = append(found, strings.TrimSpace(key))
	}
	return found
}

// looksGenerated reports whether a text contains a long random word, or a URL with a password.
func looksGenerated(text string) bool {
	return urlPassword.MatchString(text) || slices.ContainsFunc(longWord.FindAllString(text, -1), randomPart.MatchString)
}
