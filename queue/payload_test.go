package queue

import (
	"slices"
	"strings"
	"testing"
)

func TestCheckArgv_limits(t *testing.T) {
	for _, c := range []struct {
		argv []string
		want string // part of the error; "" for none
	}{
		{nil, ""}, {[]string{"", "--width", "80", "ü"}, ""},
		{make([]string, MaxArgv), ""}, {make([]string, MaxArgv+1), "has 1001 arguments"},
		{[]string{strings.Repeat("x", MaxArgvBytes-1)}, ""}, {[]string{strings.Repeat("x", MaxArgvBytes)}, "32 KiB"},
		{[]string{"a", "b\x00c"}, "[1] contains a NUL byte"},
	} {
		err := CheckArgv(c.argv)
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%d arguments: %v, want %q", len(c.argv), err, c.want)
		}
	}
}

func TestParseArgv_damagedIsRefused(t *testing.T) {
	if argv, err := ParseArgv([]byte(`["a","b"]`)); err != nil || !slices.Equal(argv, []string{"a", "b"}) {
		t.Errorf("%q, %v", argv, err)
	}
	if _, err := ParseArgv([]byte(`[1]`)); err == nil {
		t.Error("a number was taken for an argument")
	}
}
