package loader

import (
	"fmt"
	"strings"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/project"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// ImportError reports that an upload has stored a DAG folder without some of its files or workflows.
type ImportError struct {
	Module string
	Count  int
}

// Report returns the exit code and the message for the user.
func (e *ImportError) Report() cli.Report {
	return cli.Report{Code: cli.ExitRefused, Summary: e.Error()}
}

func (e *ImportError) Error() string {
	return fmt.Sprintf("module %s was stored with import errors (%d): windrow module show %[1]s lists them with their tracebacks", e.Module, e.Count)
}

// PlaceOf returns a file with a line, unless that is 0.
func PlaceOf(file string, line int) string {
	if line == 0 {
		return file
	}
	return fmt.Sprintf("%s:%d", file, line)
}

// ImportErrorLines describes an import error. script is the uploaded code, which knows local paths and advice. Without it, the
// lines include the traceback.
func ImportErrorLines(e *wire.ImportError, script *project.Archive) []string {
	text := PlaceOf(e.File, e.Line) + ": "
	if e.Workflow != "" {
		text += e.Workflow + ": "
	}
	text += e.Message
	if script != nil {
		text = script.LocalPaths(text) + "\n" + script.Explain(e.Message)
	} else {
		text += "\n" + e.Trace
	}
	lines := strings.Split(strings.TrimSpace(text), "\n")
	if len(e.Kept) > 0 {
		lines = append(lines, "the last good version still runs: "+strings.Join(e.Kept, ", "))
	}
	return append(lines[:1], terminal.IndentLines(lines[1:])...)
}

// ImportErrors describes all import errors of a module.
func ImportErrors(m *wire.Module, script *project.Archive) string {
	var lines []string
	for i := range m.ImportErrors {
		lines = append(lines, ImportErrorLines(&m.ImportErrors[i], script)...)
	}
	return strings.Join(lines, "\n")
}
