package docs

import (
	"regexp"
	"strings"
)

// named matches the beginning of a paragraph that names the file for the
// following code.
var named = regexp.MustCompile("^`([a-z_]+\\.(?:go|py))`")

// Commands returns the commands in a page's sh blocks, except those that
// build Windrow or start a node. It also includes commands that create the
// page's files. promised contains the text of plain blocks, which is the
// expected output.
func Commands(page string) (script string, promised []string) {
	kind, file, open := "", "", false
	var block strings.Builder
	for line := range strings.Lines(page) {
		mark, fence := strings.CutPrefix(strings.TrimSpace(line), "```")
		command := strings.TrimSpace(strings.Split(line, "#")[0])
		switch {
		case fence && !open:
			kind, open = mark, true
			block.Reset()
		case fence:
			open = false
			switch {
			case kind == "":
				promised = append(promised, strings.TrimSpace(block.String()))
			case isCode(kind) && file != "":
				script += "cat > " + file + " <<'END OF FILE'\n" + block.String() + "END OF FILE\n"
				file = ""
			}
		case !open:
			if m := named.FindStringSubmatch(line); m != nil {
				file = m[1]
			}
		case kind == "" || isCode(kind):
			block.WriteString(line)
		case kind == "sh" && command != "make build" && command != "make cluster" && !strings.HasSuffix(command, "windrowd &"):
			script += line
		}
	}
	return script, promised
}

func isCode(kind string) bool { return kind == "go" || kind == "python" }
