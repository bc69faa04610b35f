package wasi

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

func startSyscalls(t *testing.T) *testnode.Node {
	t.Helper()
	n := inprocess.Start(t)
	testnode.Push(t, n.Client(), guests.Syscalls)
	return n
}

func runSyscalls(t *testing.T, n *testnode.Node, calls []string) *wire.Task {
	t.Helper()
	input, _ := json.Marshal(strings.Join(calls, "\n"))
	task, err := n.Client().Tasks.SubmitWait(t.Context(), wire.Call{Task: "syscalls.main", Input: input, Stdin: "raw"})
	if err != nil {
		t.Fatal(err)
	}
	return task
}

// askSandbox returns each call with its answer.
func askSandbox(t *testing.T, n *testnode.Node, calls []string) []string {
	t.Helper()
	task := runSyscalls(t, n, calls)
	var text string
	if err := json.Unmarshal(task.Result, &text); err != nil || task.Error != nil {
		t.Fatal(err, task.Error)
	}
	return strings.Split(text, "\n")
}

func askWasmtime(t *testing.T, calls []string) []string {
	t.Helper()
	stdout, code := wasmtime(t, t.TempDir(), "../guests/wasm/syscalls.wasm", strings.Join(calls, "\n"), "syscalls")
	if code != 0 {
		t.FailNow()
	}
	return strings.Split(strings.TrimSpace(string(stdout)), "\n")
}

// compare reports the first difference of each scenario, after the successful calls that led to it.
func compare(t *testing.T, got, want []string) {
	t.Helper()
	began, reported := 0, -1
	for i := range want {
		if strings.HasPrefix(want[i], "begin") {
			began = i
		}
		if got[i] != want[i] && reported != began {
			reported = began
			before := slices.DeleteFunc(slices.Clone(want[began:i]), func(line string) bool { return strings.Contains(line, "errno") })
			t.Errorf("%s\nsandbox: %s; wasmtime: %s", strings.Join(before, "\n"), got[i], want[i])
		}
	}
}

func TestSyscalls_answerLikeWasmtime(t *testing.T) {
	t.Parallel()
	const file = "testdata/syscalls.txt"
	text := string(read(t, file))
	line := regexp.MustCompile(`(?m)^[a-z].*`)
	want := line.FindAllString(text, -1)
	calls := make([]string, len(want))
	for i := range want {
		calls[i], _, _ = strings.Cut(want[i], " =>")
	}
	if *packages != "" {
		want = askWasmtime(t, calls)
	}
	if *record {
		next := 0
		write(t, file, []byte(line.ReplaceAllStringFunc(text, func(string) string {
			next++
			return want[next-1]
		})))
	}
	compare(t, askSandbox(t, startSyscalls(t), calls), want)
}

func TestCommand_failsAtALimitEvenIfItIgnoresTheError(t *testing.T) {
	t.Parallel()
	n := startSyscalls(t)
	for advice, calls := range map[string][]string{
		"64 MiB for memory and files: raise it with the option memory": {"begin", "open 0 a create,write 1", "pwrite 1 1 104857600"},
		"limit of 65,536 files": slices.Repeat([]string{"begin"}, 65_536),
	} {
		if e := runSyscalls(t, n, calls).Error; e == nil || e.Type != "out_of_memory" || !strings.Contains(e.Message, advice) {
			t.Errorf("got %+v, want %q", e, advice)
		}
	}
}

// The calls of random scenarios. A word in capitals stands for one of its choices.
var (
	templates = []string{
		"open DIR PATH FLAGS SLOT", "open DIR PATH FLAGS SLOT", "open DIR PATH FLAGS SLOT", "close SLOT", "renumber SLOT SLOT",
		"mkdir DIR PATH", "mkdir DIR PATH", "rmdir DIR PATH", "unlink DIR PATH", "rename DIR PATH DIR PATH", "link DIR PATH DIR PATH",
		"symlink PATH DIR PATH", "readlink DIR PATH", "stat DIR PATH", "lstat DIR PATH", "touch DIR PATH 1000", "ltouch DIR PATH 2000", "list DIR",
		"read SLOT SIZE", "write SLOT SIZE", "write SLOT SIZE", "pread SLOT SIZE SIZE", "pwrite SLOT SIZE SIZE", "truncate SLOT SIZE",
		"seek SLOT OFFSET WHENCE", "setflags SLOT FLAGS", "ftouch SLOT 3000", "fstat SLOT", "fdstat SLOT", "RARE SLOT",
	}
	choices = map[string]string{
		"DIR":  "0 0 0 0 0 0 1 2",
		"SLOT": "1 1 2 2 3",
		"PATH": "a a a b b d d e d/a d/e d/e/a a/a b/a a/ b/ d/ d//e/ ./a d/../a b/../a ../a . d/. d/..",
		"FLAGS": "read read,write write read,nofollow directory directory,nofollow create,read,write create,read,write create,read " +
			"create,write,nofollow create,exclusive,write truncate,read,write create,append,read,write read,nonblock",
		"SIZE":   "1 7 100 4095 4096 4097 9000",
		"OFFSET": "-5 0 3 4096",
		"WHENCE": "0 1 2",
		"RARE":   "sync advise allocate setrights shutdown",
	}
)

func randomCalls(seed uint64) (calls []string) {
	random := rand.New(rand.NewPCG(seed, 0))
	for range 400 {
		calls = append(calls, "begin")
		for range 100 {
			words := strings.Fields(templates[random.IntN(len(templates))])
			for i, word := range words {
				if list := strings.Fields(choices[word]); len(list) > 0 {
					words[i] = list[random.IntN(len(list))]
				}
			}
			calls = append(calls, strings.Join(words, " "))
		}
	}
	return calls
}

// TestSyscalls_randomCallsAnswerLikeWasmtime compares 40,000 answers by their digest, and many more if wasmtime is installed.
func TestSyscalls_randomCallsAnswerLikeWasmtime(t *testing.T) {
	t.Parallel()
	const file = "testdata/random.sha256"
	digest := func(answers []string) []byte {
		return fmt.Appendf(nil, "%x\n", sha256.Sum256([]byte(strings.Join(answers, "\n"))))
	}
	n := startSyscalls(t)
	if *record {
		write(t, file, digest(askWasmtime(t, randomCalls(0))))
	}
	for seed := uint64(0); *packages != "" && seed < 10 && !t.Failed(); seed++ {
		compare(t, askSandbox(t, n, randomCalls(seed)), askWasmtime(t, randomCalls(seed)))
	}
	if !bytes.Equal(digest(askSandbox(t, n, randomCalls(0))), read(t, file)) {
		t.Error("the answers differ from wasmtime's: make wasi-tests shows where")
	}
}
