// Package guest lets you write task modules in Go. You write a handler with
// typed input and output for each task, and the Go toolchain builds them into
// one Wasm module.
//
//	package main
//
//	import "github.com/windrow-dev/windrow/sdk/guest"
//
//	type Greeting struct {
//		Name  string `json:"name" windrow:"min=1,desc=the person to greet"`
//		Times int    `json:"times" windrow:"default=1,min=1,max=9"`
//	}
//
//	var _ = guest.Handle("greet", func(ctx *guest.Context, in Greeting) (string, error) {
//		ctx.Log.Info("greeting", "name", in.Name)
//		return strings.Repeat("Hello, "+in.Name+"! ", in.Times), nil
//	}, guest.Timeout(10*time.Second))
//
//	func main() { guest.Main() }
//
// Build it with
//
//	GOOS=wasip1 GOARCH=wasm go build -buildmode=c-shared -ldflags='-s -w' -o hello.wasm .
//
// and upload the result like any other module. Register handlers in package
// variables or init functions, which run in every attempt before the task. The
// function main does not run. Without Wasm, the same package is an ordinary
// program. So tasks can run in unit tests (see package guesttest) and from a
// shell: go run . greet '{"name": "you"}'.
//
// # Input
//
// A handler has one input. It is the first of the following that exists:
//
//   - the call's input
//   - an object of the call's kwargs and args, if fields of the input's struct
//     have tags `windrow:"arg=0"`, `windrow:"arg=1"` … that map the args to them
//   - the call's kwargs, if it has no args
//   - the call's single argument, if it has no kwargs, such as the result of the
//     previous task in a chain
//   - for a call without arguments, {} for a struct or a map, otherwise null
//
// A call with other arguments fails with the type invalid_arguments, and is
// never retried. So does a call whose input does not match the schema of the
// type. The node already checks this at submission. The result of a parent task
// is not known then, so such an input can have properties that the struct does
// not define.
//
// # Schemas
//
// The JSON Schema of the input follows the rules of encoding/json for names,
// embedded structs and omitempty. A field is required unless it is a pointer,
// has omitempty or omitzero, or has a default. The tag windrow adds further
// rules, separated by commas. Put a value that contains a comma in single
// quotes:
//
//	desc=TEXT, title=TEXT   text for people
//	min=N, max=N            range of a number, or of the length of a string, list or map
//	gt=N, lt=N              exclusive limits of a number
//	enum=a|b|c              allowed values; or use an Enum() []string method
//	pattern=REGEXP          pattern for a string; checked at submission, not in the guest
//	format=NAME             format of a string: email, uri …; time.Time has date-time
//	unique                  all elements of a list are different
//	items.KEY=VALUE         rule for the elements of a list or a map
//	default=VALUE           value if the field is missing
//	example=VALUE           example for people
//	arg=N                   position of the argument that sets the field, from 0
//	required, optional      overrides what follows from the type
//
// Write the default of a string without quotes, and any other default as JSON.
// It is used if the field is missing in an object. A missing struct only gets
// its defaults if its field has default={}. A type with a WindrowSchema method
// defines its own schema. If a type cannot have a schema, such as a channel,
// the upload is refused, and every test with package guesttest fails.
//
// # Errors
//
// An error from a handler fails the attempt. The call's retry policy decides
// whether another attempt follows, unless the handler returns [Fatal] or
// [Retry]. [Errorf] gives the error a type, which retry policies and callers
// use to distinguish errors. A panic becomes an error of type panic, with its
// stack in the trace and in the log. A panic in a goroutine that the handler
// started, or a deadlock, ends the attempt as a trap, and Go's message is in
// the log. A handler that returns the error of its Context after the soft time
// limit ends with the type soft_timeout.
//
// # Child runs
//
// A task starts others with [Context.Spawn]. [Get], [WaitFor], [Context.Sleep] and
// [Context.WaitAny] wait without a worker slot, and the handler keeps its variables.
// Return [Await] to start afresh instead, or [Replace] to end with the result of a canvas.
//
//	func total(ctx *guest.Context, in Order) (int, error) {
//		run, err := ctx.Spawn(canvas.Map(canvas.S(".price"), in.Items))
//		if err != nil {
//			return 0, err
//		}
//		prices, err := guest.Get[[]int](ctx, run)
//		return sum(prices), err
//	}
//
// # Workflows
//
// A module can contain workflows, which [Workflow] builds from its tasks. The
// compiler checks the types of the results that steps pass to each other. A
// step that uses the result of another one runs after it.
//
//	var _ = guest.Workflow("shop", func(w *guest.WorkflowBuilder) {
//		orders := read.Step(w, guest.Params[Settings](w))
//		prices := price.Map(w, orders) // a task for each order
//		report.Step(w, prices).When("params.report")
//	})
package guest
