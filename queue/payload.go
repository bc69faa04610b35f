package queue

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/internal/codec"
)

// Payload holds the arguments of a call and the values that only people read.
// The fields keep the JSON that the client sent. The state machine never reads
// them.
type Payload struct {
	Args   []byte // JSON array, or nil
	Kwargs []byte // JSON object, or nil
	Input  []byte // any JSON, or nil
	// Blob is the digest ("sha256:…") of arguments that are larger than
	// MaxInline. If Args is nil, it is the input. Otherwise it is the object
	// {"args": […], "kwargs": {…}}.
	Blob string
	// Raw reports that Input is a JSON string whose text is the guest's stdin.
	Raw bool
	// Bytes reports that Input is a base64 string whose decoded bytes are the
	// guest's stdin.
	Bytes bool
	// Argv holds the program's arguments after its name as a JSON array of
	// strings, or nil. ParseArgv decodes it.
	Argv    []byte
	Labels  []byte // JSON object or nil
	Headers []byte // JSON object or nil
	// Redact lists the paths in the payload that readers must not see, as a
	// JSON list, or nil.
	Redact []byte
	// Resume is passed to a task that continues after a deferral, as {"state":
	// …, "runs": […]}. It is never stored; the leader builds it for each
	// attempt. ResumeBlob is its digest if it is larger than MaxInline.
	Resume     []byte
	ResumeBlob string
	// Shared is set if the task's run shares files. Like Resume, it is never stored.
	Shared *SharedFiles
	// Record is the encoded OpaqueRecord from which the function continues, or nil. It is stored elsewhere.
	Record []byte
	// BegunBy is View.BegunBy. Like Resume, it is never stored.
	BegunBy ID
	// Overrides names the options that the call has set itself. A manual retry keeps them, whatever the defaults are by then.
	Overrides []string
	Files     []byte // JSON object with the digest for each name, or nil
	Outputs   []byte // JSON list of names and patterns, or nil
	Env       []byte // JSON object of strings, or nil
	// ExitCodes has one byte for each exit code that means success. nil stands for 0.
	ExitCodes []byte
}

// UsesFiles reports whether the call has files or outputs.
func (p *Payload) UsesFiles() bool { return p.Files != nil || p.Outputs != nil }

// CommandOption returns the name of an option that is set and that only commands support, or "". output is that option of the call.
func (p *Payload) CommandOption(output string) string {
	switch {
	case p.Env != nil:
		return "env"
	case p.ExitCodes != nil:
		return "exit_codes"
	case output == OutputFile.String():
		return "output"
	}
	return ""
}

// UnknownValue stands for an argument that is too expensive to read, or that does not exist yet.
const UnknownValue = `"…"`

// Append appends the encoded payload to dst.
func (p *Payload) Append(dst []byte) []byte { return codec.Append(dst, p) }

// DecodePayload decodes the result of Append. The fields alias b.
func DecodePayload(b []byte) (Payload, error) { return codec.Decode[Payload](b) }

// MayRedact reports whether a record can contain an encoded payload with Redact.
func MayRedact(record []byte) bool {
	starts := []string{`["arg`, `["kwargs`, `["input`, `["env`}
	return slices.ContainsFunc(starts, func(start string) bool { return bytes.Contains(record, []byte(start)) })
}

// WithSharedFiles sets Shared in an encoded payload. It returns a damaged one unchanged.
func WithSharedFiles(payload []byte, shared *SharedFiles) []byte {
	if shared == nil {
		return payload
	}
	p, err := DecodePayload(payload)
	if err != nil {
		return payload
	}
	p.Shared = shared
	return p.Append(nil)
}

// ExtractLarge removes from p the input or the arguments if they are larger than
// MaxInline, and returns the parts of a blob with their content. The caller stores the
// blob and sets p.Blob. It returns nil if everything is small.
func (p *Payload) ExtractLarge() (blob [][]byte) {
	switch {
	case len(p.Input) > MaxInline:
		blob, p.Input = [][]byte{p.Input}, nil
	case len(p.Args)+len(p.Kwargs) > MaxInline:
		args := p.Args
		if len(args) == 0 {
			args = []byte("[]")
		}
		head, tail := p.ExtractArguments()
		blob = [][]byte{head, args, tail}
	}
	return blob
}

// ExtractArguments removes the arguments from p. They belong into a blob, which begins
// with head, the JSON list of args, and tail.
func (p *Payload) ExtractArguments() (head, tail []byte) {
	kwargs := p.Kwargs
	if len(kwargs) == 0 {
		kwargs = []byte("{}")
	}
	p.Args, p.Kwargs = []byte("[]"), nil
	return []byte(`{"args":`), slices.Concat([]byte(`,"kwargs":`), kwargs, []byte("}"))
}

// RestoreLarge sets the input or the arguments from the blob that ExtractLarge
// or ExtractArguments moved them to. They share memory with blob.
func (p *Payload) RestoreLarge(blob []byte) error {
	if p.Args == nil {
		p.Input, p.Blob = blob, ""
		return nil
	}
	var both struct{ Args, Kwargs json.RawMessage }
	if err := json.Unmarshal(blob, &both); err != nil {
		return fmt.Errorf("%w: large arguments: %w", codec.ErrDamaged, err)
	}
	p.Args, p.Kwargs, p.Blob = both.Args, both.Kwargs, ""
	return nil
}

// JoinLists returns the JSON list with the elements of both. A nil list is empty.
func JoinLists(first, second []byte) []byte {
	a, b := ListElements(first), ListElements(second)
	all := append(make([]byte, 0, len(a)+len(b)+3), '[')
	all = append(all, a...)
	if len(a) > 0 && len(b) > 0 {
		all = append(all, ',')
	}
	return append(append(all, b...), ']')
}

// ListElements returns the text between the brackets of a JSON list.
func ListElements(list []byte) []byte {
	list = bytes.TrimSpace(list)
	if len(list) < 2 {
		return nil
	}
	return bytes.TrimSpace(list[1 : len(list)-1])
}

// Limits of the arguments that a call passes to its program.
const (
	MaxArgv      = 1000     // number of arguments
	MaxArgvBytes = 32 << 10 // bytes of all arguments together, each with its final NUL
)

// CheckArgv returns an error if a program cannot accept these arguments. The
// error reads well after the name of a field.
func CheckArgv(argv []string) error {
	if len(argv) > MaxArgv {
		return fmt.Errorf("has %d arguments; the limit is %d", len(argv), MaxArgv)
	}
	size := 0
	for i, a := range argv {
		if strings.IndexByte(a, 0) >= 0 {
			return fmt.Errorf("[%d] contains a NUL byte, which ends an argument", i)
		}
		size += len(a) + 1
	}
	if size > MaxArgvBytes {
		return fmt.Errorf("has %d bytes; the limit is %d KiB: pass long values as input", size, MaxArgvBytes>>10)
	}
	return nil
}

// ParseArgv decodes Payload.Argv.
func ParseArgv(b []byte) ([]string, error) {
	if b == nil {
		return nil, nil
	}
	var argv []string
	if err := json.Unmarshal(b, &argv); err != nil {
		return nil, fmt.Errorf("%w: argv: %w", codec.ErrDamaged, err)
	}
	return argv, nil
}

// MaxEnvBytes is the limit for the names and values of a command's environment variables together.
const MaxEnvBytes = 32 << 10

// CheckEnv returns an error if a call cannot set these environment variables. The error never contains a value.
func CheckEnv(env map[string]string) error {
	size := 0
	for _, name := range slices.Sorted(maps.Keys(env)) {
		switch {
		case name == "" || strings.ContainsAny(name, "=\x00"):
			return errors.New(`the name of a variable must not be empty, or contain "=" or a NUL byte`)
		case strings.HasPrefix(name, "WINDROW_"):
			return fmt.Errorf("%.80q is reserved: use a name that does not start with WINDROW_", name)
		case strings.Contains(env[name], "\x00"):
			return fmt.Errorf("the value of %.80q contains a NUL byte: pass binary data as a file", name)
		}
		size += len(name) + len(env[name]) + 2
	}
	if size > MaxEnvBytes {
		return fmt.Errorf("has %d bytes; the limit is %d KiB: pass long values as files", size, MaxEnvBytes>>10)
	}
	return nil
}

// ParseEnv decodes Payload.Env.
func ParseEnv(b []byte) (map[string]string, error) {
	if b == nil {
		return nil, nil //nolint:nilnil // a nil map is empty
	}
	var env map[string]string
	if err := json.Unmarshal(b, &env); err != nil {
		return nil, fmt.Errorf("%w: env: %w", codec.ErrDamaged, err)
	}
	return env, nil
}

// EncodeExitCodes checks the exit codes that mean success, and returns them as in Payload.ExitCodes.
func EncodeExitCodes(codes []int) (encoded []byte, err error) {
	if codes == nil || slices.Equal(codes, []int{0}) {
		return nil, nil
	}
	if len(codes) == 0 {
		return nil, errors.New("is empty, so the task could never succeed: list at least one code")
	}
	for _, code := range codes {
		if code < 0 || code > 255 {
			return nil, fmt.Errorf("%d is not an exit code: use 0 to 255", code)
		}
		encoded = append(encoded, byte(code))
	}
	return encoded, nil
}
