package fileset

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"unicode/utf16"

	"mvdan.cc/sh/v3/syntax"
)

// ReadDotenv reads the lines NAME=VALUE of a file, if it exists.
func ReadDotenv(file string) map[string]string {
	text, _ := ReadSmall(file)
	env := map[string]string{}
	for _, line := range Lines(text) {
		name, value, _ := strings.Cut(strings.TrimPrefix(line, "export "), "=")
		name = strings.TrimSpace(name)
		// Names are shown to the user, so the last line of a key in base64 must not count as one.
		if syntax.ValidName(name) && strings.Trim(value, `="'`) != "" {
			env[name] = strings.Trim(value, `"' `)
		}
	}
	return env
}

// Exists reports whether a folder has a file or folder with a name.
func Exists(dir, name string) bool {
	_, err := os.Stat(filepath.Join(dir, name))
	return err == nil
}

// ReadSmall reads a text file of a project, such as pyproject.toml.
func ReadSmall(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	const maxBytes = 4 << 20
	b, err := io.ReadAll(io.LimitReader(f, maxBytes+1))
	if err == nil && len(b) > maxBytes {
		err = fmt.Errorf("%s is larger than %d MiB", path, maxBytes>>20)
	}
	return b, err
}

// PythonMatches reports whether a Python file can be read and contains a pattern.
func PythonMatches(file string, pattern *regexp.Regexp) bool {
	if filepath.Ext(file) != ".py" {
		return false
	}
	text, err := ReadSmall(file)
	return err == nil && pattern.Match(text)
}

// Lines returns the lines of a file such as requirements.txt, without comments. It joins lines that
// end with a backslash.
func Lines(text []byte) (lines []string) {
	text = bytes.ReplaceAll(bytes.ReplaceAll(UTF8(text), []byte("\r\n"), []byte("\n")), []byte("\\\n"), []byte(" "))
	for line := range strings.Lines(string(text)) {
		line, _, _ := strings.Cut(" "+line, " #")
		line = strings.TrimSpace(line)
		if line != "" {
			lines = append(lines, line)
		}
	}
	return lines
}

// UTF8 removes a byte order mark. `pip freeze` in PowerShell writes UTF-16.
func UTF8(text []byte) []byte {
	rest, ok := bytes.CutPrefix(text, []byte("\xff\xfe"))
	if !ok {
		return bytes.TrimPrefix(text, []byte("\xef\xbb\xbf"))
	}
	var units []uint16
	for ; len(rest) >= 2; rest = rest[2:] {
		units = append(units, binary.LittleEndian.Uint16(rest))
	}
	return []byte(string(utf16.Decode(units)))
}
