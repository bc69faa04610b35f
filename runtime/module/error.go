package module

import (
	"fmt"

	"github.com/windrow-dev/windrow/runtime/wasm"
)

// Codes of a wasm.Error, beside those of its own package. They are stable, so that clients can compare them.
const (
	CodeEmpty          = "module_empty"           // no bytes
	CodeNotWasm        = "not_wasm"               // another kind of file
	CodeComponent      = "module_component"       // a binary of the component model
	CodeJavaScriptHost = "module_javascript_host" // the module needs a JavaScript host
	CodeNoEntry        = "module_no_entry"        // neither a command nor a reactor
	CodeBadEntry       = "module_bad_entry"       // an entry point has the wrong type
	CodeNoMemory       = "module_no_memory"       // the memory is not exported as "memory"
	CodeUnknownImport  = "module_unknown_import"  // the host does not provide an import
	CodeImportType     = "module_import_type"     // an import has another type than the host's function
	CodeTooLarge       = "module_too_large"       // the module exceeds Limits.ModuleBytes
)

// limitAdvice ends the message for a limit that Limits.Times raises.
const limitAdvice = ". An administrator can raise this limit with windrowd --module-limits"

// refuse returns the error for an offset in a section. The section is empty for the file as a whole.
func refuse(code, section string, at int, format string, args ...any) error {
	return &wasm.Error{Code: code, Message: fmt.Sprintf(format, args...), Offset: int64(at), Section: section, Function: -1}
}
