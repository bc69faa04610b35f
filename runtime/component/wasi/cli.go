package wasi

import "github.com/windrow-dev/windrow/runtime/component/canon"

type terminalInput struct {
	canon.Resource `wit:"wasi:cli/terminal-input#terminal-input"`
}

type terminalOutput struct {
	canon.Resource `wit:"wasi:cli/terminal-output#terminal-output"`
}

func none[T any]() canon.Option[T] { return canon.Option[T]{} }

func (h *Host) addCLI(all canon.Functions) {
	all.Add("wasi:cli/", canon.Functions{
		"environment#get-arguments":   func() []string { return h.system.Arguments() },
		"environment#get-environment": func() [][2]string { return h.system.Environment() },
		"environment#initial-cwd":     none[string],
		"exit#exit-with-code":         h.Exit,
		"exit#exit": func(status canon.Result[canon.Unit, canon.Failed]) {
			if status.Err {
				h.Exit(1)
			}
			h.Exit(0)
		},
		"stdin#get-stdin": func() *inputStream {
			stdin, _, _ := h.system.Stdio()
			return h.newInputStream(stdin, nil)
		},
		"stdout#get-stdout": func() *outputStream {
			_, stdout, _ := h.system.Stdio()
			return h.newOutputStream(stdout, nil)
		},
		"stderr#get-stderr": func() *outputStream {
			_, _, stderr := h.system.Stdio()
			return h.newOutputStream(stderr, nil)
		},
		"terminal-stdin#get-terminal-stdin":   none[*terminalInput],
		"terminal-stdout#get-terminal-stdout": none[*terminalOutput],
		"terminal-stderr#get-terminal-stderr": none[*terminalOutput],
	})
}

// Exit ends the guest. It does not return.
func (h *Host) Exit(code uint8) {
	h.Flush()
	h.system.Exit(uint32(code))
}
