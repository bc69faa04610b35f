package main

import (
	"io"
	"strings"
	"testing"
)

func TestAccessLog_listsWhatTheScriptOpens(t *testing.T) {
	for text, want := range map[string]string{
		`F=$(echo a); touch $F; echo x >> "$F"; wc -l < $F; cat a`: "append a, read a",
		`[ -f a ] || [ -r b ] || echo x | tee -a c`:                "read a, read b, append c",
		`echo 'sort $1 -o b' > s.sh; touch a; bash s.sh a`:         "replace s.sh, read s.sh, read a, replace b",
		`rm -rf a; mkdir a; echo x > b; cp b a`:                    "replace a, replace b, read b, list b/*, replace a/b",
		`DAY=3; for f in "log-$DAY"-*.txt; do :; done`:             "list log-3-*.txt",
		`mkdir d; echo d/*.csv`:                                    "list d/*.csv",
		`P='x*'; echo $P`:                                          "list *",
		`mkdir -p d/e; find d; ls missing`:                         "read d, list d/*, list d/e/*, read missing, list missing/*",
		`echo it is in a > /dev/null`:                              "",
	} {
		log := &accessLog{seen: map[Access]bool{}}
		s := &script{stdin: strings.NewReader(""), stdout: io.Discard, stderr: io.Discard, dir: t.TempDir(), accesses: log}
		if _, err := s.runChecked(t.Context(), text, nil); err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		var got []string
		for _, a := range log.all() {
			got = append(got, a.Kind+" "+strings.TrimPrefix(a.Path, s.dir+"/"))
		}
		if strings.Join(got, ", ") != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}
