package queue_test

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
)

func TestPayload_largePartsMoveToABlobAndBack(t *testing.T) {
	long := `"` + strings.Repeat("x", queue.MaxInline) + `"`
	for name, c := range map[string]struct {
		args, kwargs, input string
		blob                string // "" if everything is small
	}{
		"nothing":     {"", "", "", ""},
		"small":       {"[1]", `{"a":2}`, "", ""},
		"input":       {"", "", long, long},
		"args":        {"[" + long + "]", "", "", `{"args":[` + long + `],"kwargs":{}}`},
		"kwargs":      {"", `{"a":` + long + "}", "", `{"args":[],"kwargs":{"a":` + long + "}}"},
		"args+kwargs": {"[" + long[:40_000] + `"]`, `{"a":` + long[:40_000] + `"}`, "", `{"args":[` + long[:40_000] + `"],"kwargs":{"a":` + long[:40_000] + `"}}`},
	} {
		p := queue.Payload{Args: text(c.args), Kwargs: text(c.kwargs), Input: text(c.input)}
		blob := bytes.Join(p.ExtractLarge(), nil)
		if string(blob) != c.blob {
			t.Errorf("%s: the blob is %.60q, want %.60q", name, blob, c.blob)
		}
		if len(p.Append(nil)) > queue.MaxInline+64 {
			t.Errorf("%s: %d bytes stay in the payload", name, len(p.Append(nil)))
		}
		if c.blob == "" {
			continue
		}
		p.Blob = "sha256:00"
		decoded, err := queue.DecodePayload(p.Append(nil))
		if err == nil {
			err = decoded.RestoreLarge(blob)
		}
		if err != nil || decoded.Blob != "" || string(decoded.Input) != c.input || c.args != "" && string(decoded.Args) != c.args || c.kwargs != "" &&
			string(decoded.Kwargs) != c.kwargs {
			t.Errorf("%s: it does not come back: %v", name, err)
		}
	}
	damaged := queue.Payload{Args: []byte("[]"), Blob: "sha256:00"}
	if err := damaged.RestoreLarge([]byte("x")); !errors.Is(err, codec.ErrDamaged) {
		t.Errorf("damaged arguments give %v", err)
	}
}

func text(s string) []byte {
	if s == "" {
		return nil
	}
	return []byte(s)
}

func TestJoinLists_concatenatesJSON(t *testing.T) {
	for _, c := range [][3]string{
		{"[1]", "[2,3]", "[1,2,3]"}, {" [ 1 ] ", "[ 2 ]", "[1,2]"}, {"[]", "[2]", "[2]"}, {"[1]", "[ ]", "[1]"}, {"[1]", "", "[1]"}, {"", "", "[]"},
		{`["]"]`, `["["]`, `["]","["]`},
	} {
		if got := queue.JoinLists([]byte(c[0]), []byte(c[1])); string(got) != c[2] {
			t.Errorf("%s and %s: got %s, want %s", c[0], c[1], got, c[2])
		}
	}
}
