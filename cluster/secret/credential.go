package secret

import (
	"regexp"
	"slices"
	"strings"
)

// A connection stores all headers and most extra settings encrypted, because each one could be a
// credential. But most are not, and values such as an API version or a tenant also occur in the
// data of responses. These expressions tell them apart. They match names as wordsOf returns them.
var (
	// The last word of a name says what the value is: a token_url is a URL, and an X-Auth-Type a type.
	credentialName = regexp.MustCompile(`(authori[sz]ation|authentication|bearer|cookie|credentials?|jwt|pass(code|phrase|word|wd)|pwd|secret|signature|token|` +
		`(^| )(auth|dsn|pass|pin|sas|sig|sign)|` +
		`(access|account|admin|api|app|application|auth|client|consumer|developer|functions|licen[sc]e|master|private|` +
		`secret|service|shared|signing|subscription|user) ?key)( (v?[0-9]+|value))?$`)
	// dataKeyName matches keys that say where data is.
	dataKeyName    = regexp.MustCompile(`(cache|idempotency|issue|object|partition|primary|routing|row|shard|sort|space) ?key$`)
	doubtfulName   = regexp.MustCompile(`auth($|[^o])|credential|key|pass|private|secret|session|token`)
	identifierName = regexp.MustCompile(`^accept|^content |account|agent|organi[sz]ation|project|tenant|version|workspace`)

	wordBreak   = regexp.MustCompile(`([a-z0-9])([A-Z])|[^a-zA-Z0-9]+`)
	longWord    = regexp.MustCompile(`[\w+=-]{16,}`)
	shortWord   = regexp.MustCompile(`^[\w+/=-]{8,}$`)
	randomPart  = regexp.MustCompile(`[a-zA-Z][0-9]+[a-zA-Z]|[0-9][a-zA-Z]+[0-9]|[a-z][A-Z]{2,}[a-z]+[A-Z]|[0-9]{16}`)
	urlPassword = regexp.MustCompile(`://[^/\s]*:[^/\s]*@`)
)

// credentialsIn returns the credentials in the value of a header or of an extra setting.
func credentialsIn(name, value string) []string {
	if !isCredential(wordsOf(name), value) {
		return nil
	}
	found := []string{value}
	// A system can return the key of "Token KEY" without the scheme.
	if _, key, ok := strings.Cut(value, " "); ok && strings.HasSuffix(strings.ToLower(name), "authorization") {
		found = append(found, strings.TrimSpace(key))
	}
	return found
}

// isCredential decides by the name if that is clear, and else by whether the value looks generated.
func isCredential(name, value string) bool {
	switch {
	case credentialName.MatchString(name):
		return true
	case dataKeyName.MatchString(name):
		return false
	case doubtfulName.MatchString(name):
		return looksGenerated(value) || shortWord.MatchString(value) && randomPart.MatchString(value)
	}
	return !identifierName.MatchString(name) && looksGenerated(value)
}

// wordsOf returns the words of a name in lower case, such as "x api key" for X-Api-Key and xApiKey.
func wordsOf(name string) string { return strings.ToLower(wordBreak.ReplaceAllString(name, "$1 $2")) }

// credentialsInQuery is like credentialsIn, for a parameter of a URL. Some APIs have other names for their keys there.
func credentialsInQuery(name, value string) []string {
	if slices.Contains([]string{"app_id", "appid", "code"}, strings.ToLower(name)) {
		return []string{value}
	}
	return credentialsIn(name, value)
}

// looksGenerated reports whether a text contains a long random word, or a URL with a password.
func looksGenerated(text string) bool {
	return urlPassword.MatchString(text) || slices.ContainsFunc(longWord.FindAllString(text, -1), randomPart.MatchString)
}
