package submit

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// payloadOf checks a call's arguments, labels and headers. The payload aliases the call.
func payloadOf(c *wire.Call, d *taskDefaults, l *Limits) (queue.Payload, error) {
	redact, err := redactOf(c, d)
	if err != nil {
		return queue.Payload{}, err
	}
	p := queue.Payload{Redact: redact, Args: c.Args, Kwargs: c.Kwargs, Input: c.Input, Headers: c.Headers}
	if c.Input != nil && (c.Args != nil || c.Kwargs != nil) {
		return p, fieldError("input", "cannot be used together with args or kwargs")
	}
	if c.Stdin == "raw" || c.Stdin == "base64" {
		if len(c.Input) == 0 || c.Input[0] != '"' {
			return p, fieldError("stdin", `"`+c.Stdin+`" needs a string as input`)
		}
		p.Raw, p.Bytes = c.Stdin == "raw", c.Stdin == "base64"
		if p.Bytes && !isBase64(c.Input) {
			return p, fieldError("input", `not valid base64, which stdin "base64" requires: use the standard alphabet with padding`)
		}
	}
	if c.Argv != nil {
		if err := queue.CheckArgv(c.Argv); err != nil {
			return p, fieldError("argv", err.Error())
		}
		p.Argv, err = json.Marshal(c.Argv)
		if err != nil {
			return p, fieldError("argv", "cannot be stored: "+err.Error())
		}
	}
	if err := setProgramOptions(&p, c); err != nil {
		return p, err
	}
	if n := int64(len(c.Input) + len(c.Args) + len(c.Kwargs)); n > l.Value {
		return p, refusal.New(wire.CodeTooLarge, "the arguments have %d bytes; the limit is %d. Send large data as a file, or raise --max-value", n, l.Value)
	}
	if len(c.Headers) > maxHeaders {
		return p, fieldError("headers", "larger than 16 KiB: pass large values as input")
	}
	if len(c.Labels) > 0 {
		if err := CheckLabels(c.Labels); err != nil {
			return p, err
		}
		b, err := json.Marshal(c.Labels) // sorted by name
		if err != nil {
			return p, fieldError("labels", "cannot be stored: "+err.Error())
		}
		p.Labels = b
	}
	return p, nil
}

// CheckLabels refuses labels that a task cannot have.
func CheckLabels(labels map[string]string) error {
	for k, v := range labels {
		if k == "" || len(k) > MaxLabel || len(v) > MaxLabel {
			return fieldError("labels", "a name must have 1 to 256 bytes, a value at most 256")
		}
	}
	return nil
}

// redactOf checks the paths of the values that readers see as ***. It adds the other paths of the same parameters.
func redactOf(c *wire.Call, d *taskDefaults) ([]byte, error) {
	if len(c.Redact) == 0 {
		return nil, nil
	}
	paths := slices.Clip(c.Redact)
	for i, path := range c.Redact {
		first, _, _ := strings.Cut(path, ".")
		if len(path) > MaxLabel || !slices.Contains([]string{"args", "kwargs", "input", "argv", "env"}, first) {
			return nil, fieldError("redact["+strconv.Itoa(i)+"]", `invalid path: start with args, kwargs, input, argv or env, such as "kwargs.password" or "args.0"`)
		}
		if d != nil {
			paths = append(paths, slices.DeleteFunc(d.params.Aliases(path), func(alias string) bool { return slices.Contains(paths, alias) })...)
		}
	}
	b, err := json.Marshal(paths)
	if err != nil {
		return nil, fieldError("redact", "cannot be stored: "+err.Error())
	}
	return b, nil
}

// isBase64 reports whether a JSON string contains standard base64. Of its characters,
// encoders escape only "/".
func isBase64(text []byte) bool {
	text = text[1 : len(text)-1]
	if bytes.IndexByte(text, '\\') >= 0 {
		text = bytes.ReplaceAll(text, []byte(`\/`), []byte("/"))
	}
	_, err := io.Copy(io.Discard, base64.NewDecoder(base64.StdEncoding, bytes.NewReader(text)))
	return err == nil
}
