package docs

import "testing"

func TestCommands(t *testing.T) {
	script, promised := Commands("text\n```sh\nmake build\nbin/windrowd &   # a node\na | b &&\n```\n```go\nx\n```\n```\nout\n```\n`f.go`:\n\n```go\ny\n```\n```sh\nc\n```\n")
	if script != "a | b &&\ncat > f.go <<'END OF FILE'\ny\nEND OF FILE\nc\n" || len(promised) != 1 || promised[0] != "out" {
		t.Errorf("got %q, %q", script, promised)
	}
}
