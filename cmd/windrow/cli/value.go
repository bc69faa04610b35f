package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/spf13/pflag"

	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	windrow "github.com/windrow-dev/windrow/sdk"
)

// ReadFile reads a file, or standard input if its name is "-".
func ReadFile(file string, stdin io.Reader) ([]byte, error) {
	if file == "-" {
		return io.ReadAll(stdin)
	}
	b, err := os.ReadFile(file)
	if err != nil {
		return nil, AsUsage(err)
	}
	return b, nil
}

// ReadText is like ReadFile, but rejects content that is not UTF-8, which JSON cannot carry unchanged.
func ReadText(file string, stdin io.Reader) ([]byte, error) {
	text, err := ReadFile(file, stdin)
	if err == nil && !utf8.Valid(text) {
		return nil, notText(sourceName(file))
	}
	return text, err
}

func sourceName(file string) string {
	if file == "-" {
		return "standard input"
	}
	return file
}

func notText(what string) error {
	return Usagef("%s is not valid UTF-8: convert the text to UTF-8, or encode binary data with base64", what)
}

// FlagBytes returns the value of a flag: the content of a file for @FILE, standard input for -, or else the value itself.
func FlagBytes(flag, value string, stdin io.Reader) ([]byte, error) {
	return flagContent(flag, value, stdin, ReadFile)
}

// FlagText is like FlagBytes, but rejects content that is not UTF-8.
func FlagText(flag, value string, stdin io.Reader) ([]byte, error) {
	return flagContent(flag, value, stdin, ReadText)
}

// flagContent implements FlagBytes and FlagText. A name in capitals is that of a positional argument.
func flagContent(name, value string, stdin io.Reader, read func(string, io.Reader) ([]byte, error)) ([]byte, error) {
	file, isFile := strings.CutPrefix(value, "@")
	if !isFile && value != "-" {
		return []byte(value), nil
	}
	b, err := read(file, stdin)
	if err == nil {
		return b, nil
	}
	if name != strings.ToUpper(name) {
		name = "--" + name
	}
	return nil, Usagef("%s: %w", name, err)
}

// checkEncoding rejects arguments and flags that are not UTF-8. Only --raw accepts any bytes.
func checkEncoding(flag, value string) error {
	switch {
	case utf8.ValidString(value), flag == "raw":
		return nil
	case flag == "":
		return notText("an argument")
	}
	return notText("the value of --" + flag)
}

// pythonWords maps Python's constants to JSON's.
var pythonWords = map[string]string{"True": "true", "False": "false", "None": "null"}

// ParseValue converts a value on the command line to JSON. Valid JSON is kept as it is, and other text becomes
// a string. Text that was probably meant as JSON is rejected with a usage error, which starts with what.
func ParseValue(what, text string) (json.RawMessage, error) {
	trimmed := strings.Trim(text, " \t\r\n")
	switch {
	case json.Valid([]byte(text)):
		return json.RawMessage(trimmed), nil
	case pythonWords[trimmed] != "":
		return nil, Usagef(`%s: %s is ambiguous: write %s for the JSON value, or '"%[2]s"' for the string`, what, trimmed, pythonWords[trimmed])
	case strings.IndexAny(trimmed, `"[{`) == 0:
		return nil, NotJSON(what, text)
	}
	return windrow.JSON(text), nil
}

// NotJSON returns the error for a value that is not valid JSON.
func NotJSON(what, value string) error {
	if len(strings.Fields(value)) > 0 && !strings.ContainsAny(value, "\"[]{}\n") {
		return Usagef("%s: %s is not valid JSON; a string needs its own quotes inside the shell's quotes: '\"%[2]s\"'", what, terminal.Short(value, 60))
	}
	return Usagef(`%s: %q is not valid JSON: put names and strings in double quotes, as in '{"a": "b"}' or '"[a]"'`, what, terminal.Short(value, 60))
}

// SentValue returns the JSON in the third argument. The default is null.
func SentValue(args []string) (json.RawMessage, error) {
	if len(args) < 3 {
		return json.RawMessage("null"), nil
	}
	if !json.Valid([]byte(args[2])) {
		return nil, NotJSON("the last argument", args[2])
	}
	return json.RawMessage(args[2]), nil
}

// curlHeader matches the name of a header in the form "NAME: VALUE".
var curlHeader = regexp.MustCompile(`^([\w-]+): *`)

// pairs is the value of a repeatable flag with NAME=VALUE. Unlike pflag's own type, it does not
// read the value as CSV, so commas and quotes are kept.
type pairs struct {
	values  *map[string]string
	headers bool // "NAME: VALUE" is accepted too
}

const pairsType = "pairs"

// PairsVar defines a repeatable flag with NAME=VALUE. The map stays nil unless the flag is used.
func PairsVar(f *pflag.FlagSet, values *map[string]string, name, usage string) {
	f.Var(pairs{values: values, headers: name == "header"}, name, usage+"; repeatable")
}

// Set implements pflag.Value.
func (p pairs) Set(pair string) error {
	if p.headers {
		pair = curlHeader.ReplaceAllString(pair, "$1=")
	}
	name, value, ok := strings.Cut(pair, "=")
	if !ok || name == "" {
		return errors.New("use NAME=VALUE")
	}
	if _, twice := (*p.values)[name]; twice {
		return fmt.Errorf("%s is set twice", name)
	}
	if *p.values == nil {
		*p.values = map[string]string{}
	}
	(*p.values)[name] = value
	return nil
}

// String implements pflag.Value.
func (p pairs) String() string { return LabelsText(*p.values) }

// Type implements pflag.Value.
func (pairs) Type() string { return pairsType }
