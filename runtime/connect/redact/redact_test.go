package redact

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"pgregory.net/rapid"
)

func TestRedactor_findsEscapedSecrets(t *testing.T) {
	const secret = `aGVsbG8/d29ybGQ&Zm9v<"/Zz09`
	r := New(secret, "")
	quoted, err := json.Marshal(secret)
	if err != nil {
		t.Fatal(err)
	}
	inner := string(quoted[1 : len(quoted)-1])
	for name, text := range map[string]string{
		"plain": secret, "JSON": inner, "PHP's JSON": strings.ReplaceAll(inner, "/", `\/`), "query": url.QueryEscape(secret), "path": url.PathEscape(secret),
		"lower case": strings.ToLower(secret), "upper case": strings.ToUpper(secret),
		"base64": base64.StdEncoding.EncodeToString([]byte(secret)), "base64 for URLs": base64.RawURLEncoding.EncodeToString([]byte(secret)),
	} {
		got := string(r.Bytes([]byte("before " + text + " between " + text + " after")))
		if want := "before *** between *** after"; strings.ReplaceAll(got, "=", "") != want {
			t.Errorf("%s: %s", name, got)
		}
	}
	for _, before := range []string{"", "Bearer ", "Bearer: ", "Authorization=Bearer "} { // a whole header
		text := base64.StdEncoding.EncodeToString([]byte(before + secret + " and more"))
		if got := string(r.Bytes([]byte(text))); !strings.Contains(got, "***") || len(got) > len(text)-len(secret) {
			t.Errorf("base64 of %q and the secret: %s", before, got)
		}
	}
	h := http.Header{"Location": {"https://x/?t=Bearer " + secret}, "X-Other": {"a", "b"}, "X-" + secret: {"c"}}
	r.Header(h)
	if h.Get("Location") != "https://x/?t=Bearer ***" || len(h["X-Other"]) != 2 || h["X-***"][0] != "c" || len(h) != 3 {
		t.Errorf("headers: %v", h)
	}
	if text := "nothing to hide"; string(New("short").Bytes([]byte(text))) != text {
		t.Error("a text without secrets was changed")
	}
}

// TestReader_findsDividedSecrets verifies that the result does not depend on how
// the stream is divided, and that nothing remains of a secret.
func TestReader_findsDividedSecrets(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		letters := rapid.StringMatching(`[abAB]{0,40}`)
		secrets := rapid.SliceOfN(rapid.StringMatching(`[ab]{6,9}`), 1, 2).Draw(t, "secrets")
		filler := rapid.SampledFrom([]string{"", "\n", strings.Repeat("x", leastHeld)})
		text := filler.Draw(t, "start") + letters.Draw(t, "before") + secrets[0] + letters.Draw(t, "after") + filler.Draw(t, "end")
		r := New(secrets...)
		want, err := io.ReadAll(r.Reader(io.NopCloser(strings.NewReader(text))))
		if err != nil || len(want) != len(text) {
			t.Fatalf("%q, %v", want, err)
		}
		got, err := io.ReadAll(r.Reader(io.NopCloser(iotest.OneByteReader(strings.NewReader(text)))))
		if err != nil || string(got) != string(want) {
			t.Fatalf("%q becomes %q, but byte by byte %q, %v", text, want, got, err)
		}
		passed, err := io.ReadAll(r.StrictReader(io.NopCloser(iotest.OneByteReader(strings.NewReader(text)))))
		if !errors.Is(err, ErrFound) || !strings.HasPrefix(text, string(passed)) || !bytes.HasPrefix(want, passed) {
			t.Fatalf("of %q, the strict reader passes %q, %v", text, passed, err)
		}
		hidden := make([]bool, len(text))
		for i := range text {
			for _, s := range secrets {
				if len(text)-i >= len(s) && strings.EqualFold(text[i:i+len(s)], s) {
					for j := range s {
						hidden[i+j] = true
					}
				}
			}
		}
		for i, c := range want {
			if hidden[i] && c != '*' {
				t.Fatalf("%q becomes %q, which shows a part of %q", text, want, secrets)
			}
		}
	})
}

// TestReader_passesOnWhatItHas verifies that an event arrives before the next one.
func TestReader_passesOnWhatItHas(t *testing.T) {
	in, out := io.Pipe()
	defer func() { _ = in.Close() }()
	go func() { _, _ = out.Write([]byte("data: 1\n\n")) }()
	b := make([]byte, 100)
	if n, err := New("dadada-secret").Reader(in).Read(b); string(b[:n]) != "data: 1\n\n" || err != nil {
		t.Errorf("%q, %v", b[:n], err)
	}
}

// TestReader_piecesShowNothing verifies that the pieces of a stream are the same for all credentials. A task
// could otherwise learn one from texts that it lets the system return.
func TestReader_piecesShowNothing(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		pieces := rapid.SliceOfN(rapid.StringMatching(`(k7f3q|k7|~{50}|\n){1,12}`), 1, 20).Draw(t, "pieces")
		sizes := func(read func(io.ReadCloser) io.ReadCloser) (all []int) {
			var parts []io.Reader
			for _, piece := range pieces {
				parts = append(parts, strings.NewReader(piece))
			}
			for r := read(io.NopCloser(io.MultiReader(parts...))); ; {
				n, err := r.Read(make([]byte, 1000))
				all = append(all, n)
				if err != nil {
					return all
				}
			}
		}
		near, far := New("k7f3q9x2m5"), New("another, much longer credential")
		if !slices.Equal(sizes(near.Reader), sizes(far.Reader)) || !slices.Equal(sizes(near.StrictReader), sizes(far.Reader)) {
			t.Fatalf("pieces of %v bytes, and of %v with another credential", sizes(near.Reader), sizes(far.Reader))
		}
	})
}

func TestRedactor_findsSecretsAtEachPosition(t *testing.T) {
	const secret = "k7f3q9x2m5"
	r := New(secret)
	for before := block - 2*len(secret); before < block+len(secret); before++ {
		start := strings.Repeat("x", before)
		if got := string(r.Bytes([]byte(start + secret))); got != start+"***" {
			t.Errorf("after %d bytes: %s", before, got[before:])
		}
	}
}

// The windows of a secret that repeats itself have equal hashes, and its occurrences overlap.
func TestSearch_findsWhatAPlainSearchFinds(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		secret := rapid.StringMatching(`a{6,60}|(ab){3,30}|[ab]{6,60}|[a-z]{6,60}`).Draw(t, "secret")
		pieces := rapid.SampledFrom([]string{secret, secret[1:], secret[:len(secret)/2], "a", "b", strings.Repeat("-", block-40)})
		text := strings.Join(rapid.SliceOfN(pieces, 0, 12).Draw(t, "pieces"), "")
		s := search{Redactor: &Redactor{base: rapid.Uint32().Draw(t, "base") | 1}}
		s.add(secret)
		var got, want []int
		s.each([]byte(text), func(start, _ int) { got = append(got, start) })
		for i := range text {
			if strings.HasPrefix(text[i:], secret) {
				want = append(want, i)
			}
		}
		if !slices.Equal(got, want) {
			t.Fatalf("found it at %v, want %v", got, want)
		}
	})
}

func TestReader_findsLinesOfSecrets(t *testing.T) {
	const key = "-----BEGIN PRIVATE KEY-----\n  MC4CAQAwBQYDK2VwBCIEIHs3\n-----END PRIVATE KEY-----\n"
	got, err := io.ReadAll(New(key, "sesame\n").Reader(io.NopCloser(iotest.OneByteReader(strings.NewReader(key + "sesame.")))))
	if err != nil || strings.Contains(string(got), "MC4C") || strings.Contains(string(got), "sesame") {
		t.Errorf("%s, %v", got, err)
	}
}

func BenchmarkReader(b *testing.B) {
	text := bytes.Repeat([]byte(`{"id": 12345, "name": "Example GmbH", "city": "Zürich"}, `), 20000)
	r := New("c2VjcmV0LXRva2VuLXdpdGgtNDAtY2hhcmFjdGVycw", "YWRtaW46cGFzc3dvcmQ=")
	b.SetBytes(int64(len(text)))
	for b.Loop() {
		if _, err := io.Copy(io.Discard, r.Reader(io.NopCloser(bytes.NewReader(text)))); err != nil {
			b.Fatal(err)
		}
	}
}
