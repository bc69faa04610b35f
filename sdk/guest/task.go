package guest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"strconv"
	"sync"

	"github.com/windrow-dev/windrow/sdk/guest/internal/scan"
	"github.com/windrow-dev/windrow/sdk/guest/schema"
)

// Task is a task of this module, created by [Handle].
type Task[In, Out any] struct {
	name    string
	fn      func(*Context, In) (Out, error)
	options settings
	schema  func() (*schema.Schema, error)
	decoder func() *decoder
	// external marks a task of another module; see External.
	external bool
}

// None is the output type of a task without a result. Its JSON value is null.
type None struct{}

// Handle registers a function as a task of the module. Call it in a package
// variable or an init function. An invalid name, type or option is reported
// when the module is uploaded and in tests, not here.
func Handle[In, Out any](name string, fn func(*Context, In) (Out, error), options ...Option) *Task[In, Out] {
	t := &Task[In, Out]{name: name, fn: fn}
	for _, o := range options {
		o.apply(&t.options)
	}
	// The schema is derived on first use, because this takes longer than a
	// small task.
	t.schema = sync.OnceValues(func() (*schema.Schema, error) {
		return schema.Of(reflect.TypeFor[In](), schema.Options{Open: t.options.open})
	})
	t.decoder = sync.OnceValue(func() *decoder {
		s, _ := t.schema() // its error is reported before a value is decoded
		return newDecoder(reflect.TypeFor[In](), s)
	})
	tasks = append(tasks, t)
	return t
}

// Name returns the name of the task within its module.
func (t *Task[In, Out]) Name() string { return t.name }

// Params returns the schema of the task's input.
func (t *Task[In, Out]) Params() (*schema.Schema, error) { return t.schema() }

// result returns the schema of the task's output, or nil if no schema can describe its type.
func (t *Task[In, Out]) result() *schema.Schema {
	s, err := schema.Of(reflect.TypeFor[Out](), schema.Options{})
	if err != nil {
		return nil
	}
	return s
}

// Call calls the handler as a function, without validation and recovery from
// panics.
func (t *Task[In, Out]) Call(ctx *Context, in In) (Out, error) { return t.fn(ctx, in) }

// handler is a task without its types.
type handler interface {
	Name() string
	Params() (*schema.Schema, error)
	result() *schema.Schema
	settings() *settings
	invoke(ctx *Context) ([]byte, error)
	prepare()
}

// tasks lists the tasks of this module in the order of registration.
var tasks []handler

func find(name string) handler {
	for _, t := range tasks {
		if t.Name() == name {
			return t
		}
	}
	return nil
}

func (t *Task[In, Out]) settings() *settings { return &t.options }

// invoke decodes the input, runs the handler and encodes its output. A nil
// output becomes null.
func (t *Task[In, Out]) invoke(ctx *Context) ([]byte, error) {
	var in In
	if err := t.read(ctx.Call, &in); err != nil {
		return nil, err
	}
	out, err := t.fn(ctx, in)
	if err != nil {
		return nil, err
	}
	if _, none := any(out).(None); none {
		return nil, nil
	}
	text, err := encode(out)
	if err != nil {
		return nil, Fatal(Errorf(TypeInvalidResult, "the task's output: %w", err))
	}
	return text, nil
}

// Validator validates an input beyond its schema.
type Validator interface{ Validate() error }

// read finds the input in the call, validates it and decodes it.
func (t *Task[In, Out]) read(call *Call, in *In) error {
	s, err := t.schema()
	if err != nil {
		return Fatal(Errorf("invalid_task", "task %s: %w", t.name, err))
	}
	if value := reflect.ValueOf(in).Elem(); !t.decoder().decodeCall(call, value) {
		value.SetZero()
		if err := t.check(call, s, value); err != nil {
			return invalid(err)
		}
	}
	if v, ok := any(in).(Validator); ok {
		if err := v.Validate(); err != nil {
			return invalid(err)
		}
	}
	return nil
}

// check validates the input of a call and decodes it.
func (t *Task[In, Out]) check(call *Call, s *schema.Schema, in reflect.Value) error {
	text, err := arguments(call, s)
	if err != nil {
		return err
	}
	if faults := s.CheckValue(text, call.strict); len(faults) > 0 { // the parts of a valid envelope are valid JSON
		return join(faults)
	}
	return t.decoder().decode(s.Fill(text), in)
}

func invalid(err error) error { return Fatal(&Error{Type: TypeArguments, Err: err}) }

// join combines all faults into one error.
func join(faults []schema.Fault) error {
	var b bytes.Buffer
	for i, f := range faults {
		if i > 0 {
			b.WriteString("; ")
		}
		b.WriteString(f.Error())
	}
	return fmt.Errorf("%s", b.Bytes())
}

// encode works like json.Marshal without escaping <, > and &. Readers of a
// result expect the original text.
func encode(v any) ([]byte, error) {
	switch v := v.(type) { // these are much faster without a json.Encoder
	case int:
		return strconv.AppendInt(nil, int64(v), 10), nil
	case string:
		if scan.Plain(v) {
			return append(append(append(make([]byte, 0, len(v)+2), '"'), v...), '"'), nil
		}
	}
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(v); err != nil {
		return nil, err
	}
	return bytes.TrimSuffix(b.Bytes(), []byte("\n")), nil
}

// Prepare does work in advance that would be the same in every attempt: it derives the
// schemas, and lets encoding/json see the types of all tasks. The host keeps the memory
// after it as the state from which attempts start. The entry point of the module calls it.
func Prepare() {
	_, _ = readCall([]byte(`{"args":[],"kwargs":{},"task":"","id":"","attempt":1,"memory":1,"deadline":"2026-01-01T00:00:00Z"}`))
	_, _ = encode("")
	for _, t := range tasks {
		t.prepare()
	}
	// Go's allocator takes memory for objects of one size at a time. It does so here, and
	// not in each attempt.
	var heap sync.Pool // the compiler would otherwise allocate them on the stack
	heap.Put(&Context{Call: new(Call), Log: newLogger(nil, 0)})
	for size := 8; size <= largestSmall; size += 8 {
		values, pointers := make([]byte, size), make([]*byte, size/8)
		heap.Put(&values)
		heap.Put(&pointers)
	}
}

// largestSmall is the size in bytes of the largest objects that most tasks need.
const largestSmall = 1024

func (t *Task[In, Out]) prepare() {
	if t.fn == nil || t.external {
		return
	}
	example := []byte("{}")
	if kind := reflect.TypeFor[In]().Kind(); kind == reflect.Slice || kind == reflect.Array {
		example = []byte("[]")
	}
	harmless(func() {
		if s, err := t.schema(); err == nil {
			s.CheckValue(example, false)
			example = s.Fill(example)
		}
	})
	harmless(func() { _ = t.decoder().decode(example, reflect.ValueOf(new(In)).Elem()) })
	harmless(func() { _, _ = encode(*new(Out)) })
}

// harmless calls a function that may call methods of the module's types, which do not
// expect empty values. A panic there has no meaning.
func harmless(f func()) {
	defer func() { _ = recover() }()
	f()
}
