package redact

import (
	"bytes"
	"errors"
	"io"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/internal/peakmem"
)

func exact(t *testing.T, secrets ...string) (e *Exact) {
	for _, secret := range secrets {
		var err error
		if e, err = e.With(secret); err != nil {
			t.Fatal(err)
		}
	}
	return e
}

func TestExact_masksAllFormsAndKeepsTheLength(t *testing.T) {
	var none *Exact
	e := exact(t, "s3cret/key", "short", "line one\nline two", "s3cret/key", "pä/ss+w 'x'😀", "from/a/file\n", "{\"it's\":\n1}", "k7f3q9x2m5z8w4v6")
	for text, want := range map[string]string{
		"a s3cret/key, s3cret/key": "a **********, **********",
		"?k=s3cret%2Fkey":          "?k=************",
		`"line one\nline two"`:     `"******************"`,
		"czNjcmV0L2tleQ==":         "**************==",
		"S3CRET/KEY and short":     "S3CRET/KEY and short",
	} {
		if got := e.Masked(text); got != want || e.Contains([]byte(text)) != strings.Contains(want, "*") {
			t.Errorf("%q becomes %q", text, got)
		}
	}
	// These are the results of json.dumps, urllib.parse.quote, html.escape and repr in Python.
	for _, text := range []string{`p\u00e4/ss+w 'x'\ud83d\ude00`, "p%C3%A4/ss%2Bw%20%27x%27%F0%9F%98%80", "pä/ss+w &#x27;x&#x27;😀", "from%2Fa%2Ffile", `{"it\'s":\n1}`} {
		if got := e.Masked(text); got != strings.Repeat("*", len(text)) {
			t.Errorf("%s becomes %s", text, got)
		}
	}
	if got := e.Masked("cut k7f3q9x2m5z8w… k7f3"); got != "cut *************… k7f3" {
		t.Errorf("parts of a secret become %s", got)
	}
	if e.Multiline() != 17 || exact(t, "short") != nil || none.Masked("a") != "a" || none.Contains([]byte("a")) {
		t.Errorf("the longest secret with a line break has %d bytes", e.Multiline())
	}
}

func TestExact_findsKeysInAnyLayout(t *testing.T) {
	const key = "-----BEGIN PRIVATE KEY-----\nMC4CAQAwBQYDK2VwBCIEIHs3\nq+Zz/09aGVsbG8Zm9vd29ybG\nlast+one=\n-----END PRIVATE KEY-----\n"
	indented := strings.ReplaceAll(key, "\n", "\n    ")
	layouts := []string{key, indented, strconv.Quote(indented), strings.ReplaceAll(key, "\n", "\r\n"), strings.ReplaceAll(key, "\n", "\\n'\n '"), `{"private_key": ` + strconv.Quote(key) + "}"}
	for _, secret := range layouts {
		e := exact(t, secret)
		for _, text := range layouts {
			if got := e.Masked(text); !e.Contains([]byte(text)) || regexp.MustCompile(`MC4C|Zz/0|last`).MatchString(got) {
				t.Errorf("with the secret %q, %q becomes %q", secret, text, got)
			}
		}
		if other := "-----BEGIN PRIVATE KEY-----\nanotherKeyWithOtherLines\n-----END PRIVATE KEY-----"; e.Masked(other) != other {
			t.Errorf("with the secret %q, another key becomes %q", secret, e.Masked(other))
		}
	}
}

func TestExact_limitsTheMemoryOfAllSecrets(t *testing.T) {
	for _, size := range []int{10, 64 << 10} {
		var err error
		peakmem.Check(t, 4*maxSize, func() {
			var e *Exact
			err = nil
			for i := 0; i <= maxSecrets && err == nil; i++ {
				e, err = e.With(strconv.Itoa(i) + strings.Repeat("<\x01/'ä?", size/7+1))
			}
		})
		if !errors.Is(err, ErrTooMany) {
			t.Errorf("secrets of %d bytes: %v", size, err)
		}
	}
	exact(t, strings.Repeat("q+Zz/09aGVsbG8Z\n", 4<<10)) // an ordinary secret of the largest size
}

// FuzzSecrets verifies that both searches find a secret in any text, within their memory.
func FuzzSecrets(f *testing.F) {
	f.Add("s3cret/key", `before\`, uint16(0))
	f.Add("-----BEGIN K-----\nMC4CAQAwBQYDK2VwBCIEIHs3\n-----END K-----", "", uint16(3))
	f.Add("<\x01/'ä? \n", "a", uint16(7000))
	f.Fuzz(func(t *testing.T, secret, around string, repeat uint16) {
		secret = strings.Repeat(secret, min(int(repeat)+1, 64<<10/(len(secret)+1)))
		if len(secret) < least {
			return
		}
		text := []byte(around + secret + around)
		peakmem.Check(t, 4*maxSize+128*int64(len(text)), func() {
			if e, err := (*Exact)(nil).With(secret); err == nil && (!e.Contains(text) || len(e.Masked(string(text))) != len(text)) {
				t.Errorf("Exact does not find %.100q", secret)
			}
			if _, err := io.Copy(io.Discard, New(secret).StrictReader(io.NopCloser(bytes.NewReader(text)))); err == nil && !strings.ContainsAny(secret, lineEnds) {
				t.Errorf("a Redactor does not find %.100q", secret)
			}
		})
	})
}
