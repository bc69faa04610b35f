package wire

// Stack is the response to GET /v1/tasks/{id}/stack.
type Stack struct {
	Frames []StackFrame `json:"frames"` // outermost first
}

// StackFrame is a call that has not returned yet.
type StackFrame struct {
	File     string            `json:"file"`
	Line     uint32            `json:"line"`
	Function string            `json:"function"`
	Code     string            `json:"code"`             // text of the line
	Locals   map[string]string `json:"locals,omitempty"` // values of the variables, as short texts
}

// TaskRecord has all that a sandbox needs to repeat an attempt. It contains the secrets that the task has read.
type TaskRecord struct {
	Module  string   `json:"module"`
	Version uint32   `json:"version"`
	Task    string   `json:"task"`
	Argv    []string `json:"argv,omitempty"`
	Memory  int64    `json:"memory"`         // limit in bytes
	Data    string   `json:"data"`           // in base64
	Code    []string `json:"code,omitempty"` // digests of the pieces of a script's code; other tasks run on their module
}
