package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// scripts behave the same here and in bash with the GNU programs.
var scripts = []string{
	// the language
	`echo hello; echo "$((6 * 7))"; x=a; echo "${x:-b}${y:-b}"`,
	`for i in 1 2 3; do [ $i -gt 1 ] && echo "n$i"; done`,
	`a=(one two three); echo "${#a[@]} ${a[-1]}"; declare -A m=([k]=v); echo "${m[k]}"`,
	`f() { local x=$1; echo "f $x"; return 3; }; f a; echo $?`,
	`set -e; false; echo never`,
	`set -o pipefail; false | cat; echo $?`,
	`cat <<END | tr a-z A-Z
one $((1 + 1))
END`,
	`echo out; echo err >&2; exit 4`,
	`echo a > f; echo b >> f; cat f; wc -l < f`,
	`while read -r name n; do echo "$n $name"; done < <(printf 'a 1\nb 2\n')`,
	`nosuchprogram 2>/dev/null; echo $?`,
	`echo hidden > /dev/null; echo shown > /dev/stderr`,
	`trap 'echo bye' EXIT; echo hi`,
	`case abc in a*) echo yes;; esac; [[ abc =~ b(.) ]] && echo "${BASH_REMATCH[1]}"`,
	`printf '%s-%03d\n' a 7`,
	`bash -c 'echo "$0 $1"' zero one; echo 'echo "script $1"' > s.sh; bash s.sh x; chmod +x s.sh; ./s.sh y`,
	`export A=1; B=2; env | grep -E '^(A|B)='; env C=3 bash -c 'echo $A$B$C'`,
	`sh -ec 'false; echo never'; echo $?`,
	`timeout 0.05 sleep 5; echo $?`,
	// files
	`mkdir -p a/b && touch a/b/c a/d && ls a; ls -d a; find a -type f | sort; rm -r a; ls`,
	`echo x > f; cp f g; mv g h; cat h; rm f; ls; rmdir nothing 2>/dev/null; echo $?`,
	`echo 1 > a.csv; echo 2 > b.txt; find . -name '*.csv' -exec cat {} \;; find . -name '*.txt' -delete; ls`,
	`d=$(mktemp -d); [ -d "$d" ] && echo ok; rm -r "$d"`,
	`seq 3 > f; gzip f; gunzip -c f.gz | tail -n 1; zcat f.gz | gzip | gzip -d | md5sum; sha256sum < f.gz > /dev/null; tar -cf f.tar f.gz; rm f.gz; tar -xf f.tar; ls`,
	`printf abc | base64; printf YWJj | base64 -d`,
	// text
	`seq 10 | head -n 3; seq 10 | tail -n 2; seq 10 | tail -n +9; seq 5 | head -n -3; seq 5 | head -2; echo abcdef | head -c 3; echo abc | tail -c 2`,
	`seq 2 2 6; seq -w 9 11; seq -s, 3; seq 3 -1 1; seq 0 0.5 1`,
	`printf 'b 2\na 10\nc 1\na 10\n' | sort -u; printf 'b 2\na 10\nc 1\n' | sort -k2,2n; printf 'b,2\na,10\n' | sort -t, -k2 -nr; printf '10\n9\n' | sort`,
	`printf 'a\na\nb\n' | uniq -c; printf 'a\na\nb\n' | uniq -d; printf 'a\na\nb\n' | uniq -u`,
	`echo a,b,c,d | cut -d, -f2-3; echo abcdef | cut -c1,3-4; echo nothing | cut -d, -f1; echo a:b | cut -d: -f2`,
	`echo Hello | tr a-z A-Z; echo hello | tr -d l; echo aabb | tr -s ab; echo 'a b' | tr ' ' '\n'; echo a1b2 | tr -dc 0-9; echo; echo a1 | tr '[:lower:]' '[:upper:]'`,
	`printf 'one\ntwo words\n' | wc -w; printf 'one\n' | wc -c; printf 'a\nb\nc\n' | tac`,
	`echo a | tee f; echo b | tee -a f > /dev/null; cat f`,
	`basename /a/b.txt .txt; dirname /a/b.txt`,
	`printf 'a\nb\nc\n' | xargs -n 2 echo; printf 'a\nb\n' | xargs -I{} echo "<{}>"; echo a b | xargs`,
	// grep
	`printf 'apple\nbanana\nCherry\n' > f; grep an f; grep -v an f; grep -ic c f; grep -n 'rr' f; grep -o 'an' f; grep -E 'app|Che' f; grep -q zzz f; echo $?`,
	`printf 'a+b\naab\n' > f; grep 'a+b' f; grep -E 'a+b' f; grep -F '+' f; grep 'a\+b' f; grep -w aab f; grep '[[:digit:]]\|^a+' f`,
	`mkdir d; echo x1 > d/a; echo x2 > d/b; grep -r x d | sort; grep -rl x2 d; grep x d/a d/b; grep -h x d/a d/b; grep x nofile 2>/dev/null; echo $?`,
	`seq 9 | grep -A1 -B1 5; seq 20 | grep -m 2 1`,
	// sed
	`echo 'hello world' | sed 's/o/0/'; echo 'hello world' | sed 's/o/0/g'; echo 'a b' | sed -E 's/(.) (.)/\2 \1/'; echo 'a b' | sed 's/\(.\) \(.\)/[&] \2\1/'; echo '/a/b' | sed 's|/|:|g'; echo aaa | sed 's/a/b/2'`,
	`seq 5 | sed -n 2,3p; seq 5 | sed '2,4d'; seq 5 | sed '$d'; seq 3 | sed 2q; seq 5 | sed -n '/2/,/4/p'; seq 3 | sed '2!d'; seq 3 | sed -n '$='`,
	`seq 2 | sed '1i\first'; seq 2 | sed '$a last'; seq 3 | sed '2c two'; echo abc | sed 'y/abc/xyz/'; seq 2 | sed -e 's/1/a/' -e 's/2/b/'; seq 3 | sed -n '2{s/2/two/;p}'`,
	`echo a > f; sed -i 's/a/b/' f; cat f; sed -i.bak 's/b/c/' f; ls; seq 4 | sed 'n;d'; seq 2 | sed G`,
	`echo '$HOME/x' | sed 's/\$HOME/~/'; printf 'k=v # c\n' | sed 's/ *#.*$//'; echo "a.b" | sed 's/[.]/-/'`,
	`echo a | sed 's/a/\$b\&/'`,
	`echo abc | sed -E 's/a|ab/x/'; printf a | sed s/a/b/ | wc -c; printf 'a\nb' | sed 2d | wc -c`,
	// details that change a result
	`trap 'echo bye' INT TERM 0; f() { :; }; command -v f; type sed >/dev/null && hash grep && [ -x /bin/cat ] && echo found`,
	`printf 'a\nb' > f; head -n 5 f | wc -c; tail -n 1 f | wc -c; tail -n +2 f | wc -c; echo abcdef | tail -c +4; seq 2 > g; head -n 1 f g; tail -n 1 f g`,
	`printf 'a\001b\r\n' | tr '\001' , | tr -d '\015'; printf 'a\351\r' | tr -d '\r' | md5sum; echo 'a _b' | tr -s ' ' _; echo äb | cut -c3`,
	`printf 'a 1\nb 2\n' | sort -r -k2n; printf '1e3\n2\n' | sort -n; dirname a/b/ ./a/b`,
	`echo a | tee /dev/null /dev/stdout; cat /dev/null; mkdir a; touch a/b; find a/ -type f; find . -name none -exec echo ran {} +`,
	`timeout -s 9 5 echo a; timeout 0 sleep 0.01; echo $?`,
	`bash -euo pipefail -c 'false | cat'; echo $?`,
	`echo -n; echo -n a b; echo -; echo -nx -n; echo '' -n; echo -n -- -e; echo -eE 'a\nb'; echo -E -e 'a\nb' c; echo a '' b | wc -c`,
	`echo 'echo() { builtin echo "log: $*"; }' > lib; . ./lib; echo a b`,
	`{ for i in 1 2 3 4; do echo job $i & done; wait; } | sort`,
	`mkdir d; echo 'echo() { builtin echo "log: $*"; }' > d/helpers; PATH=$PWD/d:$PATH; . helpers; echo a b`,
	`printf '%s\0\351%%' a b | md5sum; printf '%s=%d,' a 1 b; printf x a b; printf %s -n; printf '%b' 'a\n' '\\n'; printf %s`,
	// dates
	`date -u -d '2027-01-31' +%F; date -u -d '2027-01-31 +1 day' +%Y/%m/%d; date -u -d '2 days ago' +%F; date -u -d yesterday +%F; date -u -d @86400 +%s; date -u -d '2027-01-05 10:30' '+%-d %H:%M %A %j'`,
	`date -u -d '2027-03-31 -1 month' +%F; date -u -d '2027-01-31T10:00:00Z' +%T`,
	`date -u -d 'no time' 2>/dev/null; echo $?`,
}

// TestScripts_behaveAsInBash runs scripts here and in bash, and compares output and exit code.
func TestScripts_behaveAsInBash(t *testing.T) {
	bash, err := exec.LookPath("bash")
	if err != nil {
		t.Skip("needs bash: apt-get install bash")
	}
	for _, text := range scripts {
		var want bytes.Buffer
		command := exec.CommandContext(t.Context(), bash, "-c", text)
		command.Dir, command.Stdout = t.TempDir(), &want
		command.Env = []string{"PATH=" + os.Getenv("PATH"), "LC_ALL=C", "TZ=UTC"}
		_ = command.Run() // compared below

		var got, problems bytes.Buffer
		s := &script{stdin: strings.NewReader(""), stdout: &got, stderr: &problems, dir: t.TempDir()}
		code, err := s.runChecked(t.Context(), text, []string{"nosuchprogram", "date"})
		if err != nil || code != command.ProcessState.ExitCode() || plain(got.String()) != plain(want.String()) {
			t.Errorf("%s\nexit code %d, %v:\n%s%s\nin bash, exit code %d:\n%s", text, code, err, &got, &problems, command.ProcessState.ExitCode(), &want)
		}
	}
}

// writes records each call of Write.
type writes []string

func (w *writes) Write(p []byte) (int, error) {
	*w = append(*w, string(p))
	return len(p), nil
}

// Another job's output can come between two writes.
func TestScripts_writeWholeLines(t *testing.T) {
	for _, text := range []string{
		`echo a b`, `echo -e a b`, `echo -E a b`, `builtin echo a b`, `command echo a b`, `env echo a b`, `xargs`,
		`printf '%s %s\n' a b c d`, `printf %s a b $'\n'`, `pwd`, `seq 2`, `seq -s, 2`, `date`, `basename a/b`, `touch a; ls; find .`,
		`cat`, `cut -c1`, `grep -n 1`, `head`, `jq .`, `md5sum`, `sed s/1/a/`, `sort`, `tac`, `tail`, `tr 1 a`, `uniq -c`, `wc`,
	} {
		var got writes
		s := &script{stdin: strings.NewReader("1\n2\n"), stdout: &got, stderr: io.Discard, dir: t.TempDir()}
		_, err := s.runChecked(t.Context(), text, nil)
		if err != nil || len(got) == 0 || slices.ContainsFunc(got, func(w string) bool { return !strings.HasSuffix(w, "\n") }) {
			t.Errorf("%s: wrote %q, %v", text, got, err)
		}
	}
}

func TestScripts_cannotIgnoreWhatTheShellLacks(t *testing.T) {
	for text, program := range map[string]string{
		`psql -c 'SELECT 1' 2>/dev/null || true`:        "psql",
		`x=$(/usr/bin/awk 1 | cat)`:                     "awk",
		`bash -c 'dbt run'`:                             "dbt",
		`if command -v dbt; then dbt run; fi`:           "dbt",
		`echo 'a,b' | sed -E 's/([a-z]),/\U\1-/' | cat`: "sed",
		`echo a | grep --byte-offset a | cat`:           "grep",
		`x=$(date -d '2025-03-31 last monday')`:         "date",
		`printf '%05.1f' 3.14159`:                       "printf",
		`cp --parents a b`:                              "cp",
		`type dbt || true`:                              "dbt",
		`hash dbt`:                                      "dbt",
		`[ -x /usr/local/bin/dbt ] && dbt run`:          "dbt",
		`/opt/tools/load || true`:                       "load",
		`echo '#!/usr/bin/env python3' > a; ./a`:        "python3",
		`set -C`:                                        "set",
		`shopt -s xpg_echo`:                             "shopt",
		`echo a | read -u 0 x`:                          "read",
		`trap 'echo a' DEBUG`:                           "trap",
		`echo 1.5 | xargs printf %.1f`:                  "printf",
		`declare -i n=1+1`:                              "bash",
		`exec 3> f`:                                     "bash",
		`eval 'echo a >| f'`:                            "bash",
		`echo 'echo a >&3' > f; . ./f`:                  "bash",
		`echo > /dev/tcp/127.0.0.1/1`:                   "bash",
		`x=$(head -c 8 /dev/urandom)`:                   "head",
		`TZ=Asia/Tokyo date +%F`:                        "date",
		`date +%s%N`:                                    "date",
		`date -d '2027-01-31 10:00 +1 day'`:             "date",
		`sort -k1.3`:                                    "sort",
		`sort -k2h`:                                     "sort",
		`uniq a b`:                                      "uniq",
		`tr -d '[:cntrl:]'`:                             "tr",
		`basename -s .csv a.csv`:                        "basename",
		`rmdir -p a`:                                    "rmdir",
		`mkdir a -p`:                                    "mkdir",
		`find . -type l`:                                "find",
		`find . ! -name a`:                              "find",
		`find . -exec cat {} \; -delete`:                "find",
		`echo '"a b"' | xargs -n 1 echo`:                "xargs",
		`curl -w '%{time_total}' api`:                   "curl",
		`ulimit -n 9`:                                   "ulimit",
	} {
		var out bytes.Buffer
		s := &script{stdin: strings.NewReader(""), stdout: &out, stderr: io.Discard, dir: t.TempDir()}
		_, err := s.runChecked(t.Context(), text+"; echo continued", nil)
		if refused, ok := errors.AsType[*refusal](err); !ok || refused.program != program || out.Len() > 0 {
			t.Errorf("%s: got %v and the output %q, want a refusal of %s", text, err, &out, program)
		}
	}
}

func TestScripts_sendAndReadDataAsTheOriginals(t *testing.T) {
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/moved":
			http.Redirect(w, r, "http://other:81/", http.StatusFound)
		case "/slow":
			<-r.Context().Done()
		default:
			body, _ := io.ReadAll(r.Body) // compared below
			fmt.Fprintf(w, "%s %q %s", r.Method, body, r.Header["Authorization"])
		}
	}))
	defer web.Close()
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		if !strings.HasSuffix(address, ":81") {
			return nil, errors.New("wrong port")
		}
		return new(net.Dialer).DialContext(ctx, network, web.Listener.Addr().String())
	}
	for text, want := range map[string]string{
		`seq 2 | curl -d @- api:81`:                 `POST "12" []`,
		`seq 2 | curl --data-binary @- -d a api:81`: `POST "1\n2\n&a" []`,
		`curl -L -u a:b -d a api:81/moved`:          `GET "" []`,
		`curl -m 0.01 api:81/slow; echo $?`:         "28",
		`echo 12345678901234567 | jq .`:             "12345678901234567",
		`A=b jq -nr env.A`:                          "b",
		`seq 2 | jq -Rs .`:                          `"1\n2\n"`,
		`seq 2 | jq -nc '[inputs]'`:                 "[1,2]",
		`seq 2 | jq -c '[., input]'`:                "[1,2]",
	} {
		var out bytes.Buffer
		s := &script{stdin: strings.NewReader(""), stdout: &out, stderr: io.Discard, dir: t.TempDir(), dial: dial}
		if _, err := s.runChecked(t.Context(), text, nil); err != nil || strings.TrimSpace(out.String()) != want {
			t.Errorf("%s: got %q, %v, want %q", text, &out, err, want)
		}
	}
}

// plain removes the spaces with which GNU programs align numbers.
func plain(text string) string {
	var lines []string
	for line := range strings.Lines(text) {
		lines = append(lines, strings.Join(strings.Fields(line), " "))
	}
	return strings.Join(lines, "\n")
}
