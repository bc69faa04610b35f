package redact

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/internal/peakmem"
)

// Python's json, repr and urllib have written these texts.
func TestExact_masksTheCredentialsOfAConnection(t *testing.T) {
	for _, secret := range []string{
		`{"host": "tools.example.com", "password": "hunter2 p@ss", "extra": {"private_key": "-----BEGIN KEY-----\nbWFya2VyIGtleSBtYXJrZXIga2V5+/\n-----END KEY-----\n", "timeout": 5}}`,
		`{"host": "tools.example.com", "password": "hunter2 p@ss", "extra": "{\"private_key\": \"-----BEGIN KEY-----\\nbWFya2VyIGtleSBtYXJrZXIga2V5+/\\n-----END KEY-----\\n\", \"timeout\": 5}"}`,
		`ssh://etl:hunter2%20p%40ss@tools.example.com?private_key=-----BEGIN+KEY-----%0AbWFya2VyIGtleSBtYXJrZXIga2V5%2B%2F%0A-----END+KEY-----%0A&timeout=5`,
	} {
		e := exact(t, secret)
		for _, text := range []string{
			`hunter2 p@ss`,
			`hunter2%20p%40ss`,
			"-----BEGIN KEY-----\nbWFya2VyIGtleSBtYXJrZXIga2V5+/\n-----END KEY-----\n",
			`{'private_key': '-----BEGIN KEY-----\nbWFya2VyIGtleSBtYXJrZXIga2V5+/\n-----END KEY-----\n', 'timeout': 5}`,
			`private_key=-----BEGIN+KEY-----%0AbWFya2VyIGtleSBtYXJrZXIga2V5%2B%2F%0A-----END+KEY-----%0A&timeout=5`,
			`__extra__=%7B%22private_key%22%3A+%22-----BEGIN+KEY-----%5CnbWFya2VyIGtleSBtYXJrZXIga2V5%2B%2F%5Cn-----END+KEY-----%5Cn%22%2C+%22timeout%22%3A+5%7D`,
			`'{"private_key": "-----BEGIN KEY-----\\nbWFya2VyIGtleSBtYXJrZXIga2V5+/\\n-----END KEY-----\\n", "timeout": 5}'`,
		} {
			b := []byte("tools.example.com " + text)
			e.Mask(b)
			if got := string(b); strings.Contains(got, "hunter2") || strings.Contains(got, "bWFy") || !strings.HasPrefix(got, "tools.example.com") {
				t.Errorf("with the secret %s, the log shows %s", secret, got)
			}
		}
		if e.Contains([]byte("hunter2 p@ss")) {
			t.Error("a password can be an ordinary word, so data may contain it")
		}
	}
}

func TestWithMasks_changesOnlyTexts(t *testing.T) {
	const text = "first-1 second2 third-3"
	e, err := (*Exact)(nil).WithMasks([]byte(`["first-1", {"user": "second2", "apiKey": ["third-3"]}]`))
	if err != nil {
		t.Fatal(err)
	}
	e = exact(t, e.Secrets()...) // as after the wait of a durable function
	if got := e.Masked(text); got != "******* second2 *******" || e.Contains([]byte(text)) {
		t.Errorf("got %s", got)
	}
}

func TestExact_manySecretsNeedOnePass(t *testing.T) {
	var secrets []string
	for i := range maxSecrets {
		secrets = append(secrets, fmt.Sprintf(`%s%d <"ä/'?>`, strings.Repeat("a", 70), i))
	}
	e, text := exact(t, secrets...), bytes.Repeat([]byte("a"), 4<<20)
	peakmem.CheckWithin(t, 32<<20, 10*time.Second, func() {
		if e.Contains(text) || !e.Contains(append(text, secrets[7]...)) {
			t.Error("wrong answer")
		}
	})
}

func FuzzAutomaton(f *testing.F) {
	f.Add("he she his hers he", "ushers this shhe")
	f.Add("b d abcde aab", "abcdabcde aaab")
	f.Add("", "a")
	f.Fuzz(func(t *testing.T, words, text string) {
		got, want := []byte(text), []byte(text)
		for word := range strings.FieldsSeq(words) {
			for i := range len(text) {
				if strings.HasPrefix(text[i:], word) {
					hide(want, i, i+len(word))
				}
			}
		}
		newAutomaton(bytes.Fields([]byte(words))).mask(got)
		if !bytes.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestExact_masksPasswordsInOtherNotations(t *testing.T) {
	for _, secret := range []string{
		`{"host": "db.example", "password": 73914628}`,
		`{"host": "db.example", "extra": {"PWD": "73914628"}}`,
		`{"host": "db.example", "smtp_pass": "73914628"}`,
		`{"extra": {"odbc_connect": "Server=db.example;PWD={73914628};Encrypt=yes"}}`,
		`host=db.example password='73914628' sslmode=require`,
		`jdbc:sqlserver://db.example;user=etl;password=73914628`,
		`AccountName=db.example;AccountKey=73914628`,
		"HOST=db.example\nURL=redis://:73914628@db.example\n",
	} {
		log := []byte("db.example 73914628")
		exact(t, secret).Mask(log)
		if string(log) != "db.example ********" {
			t.Errorf("with the secret %s, the log shows %s", secret, log)
		}
	}
}

func TestWithMasks_leavesRoomForSecrets(t *testing.T) {
	var e *Exact
	var err error
	for i := 0; i < 2*maxSecrets && err == nil; i++ {
		e, err = e.WithMasks(fmt.Appendf(nil, `"token-%d"`, i))
	}
	if _, err := e.With("a secret"); err != nil {
		t.Error(err)
	}
}
