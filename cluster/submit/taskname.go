package submit

import (
	"cmp"
	"context"
	"reflect"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// taskName says where a task is.
type taskName struct {
	module, task string
	full         bool   // callers use only task, without the module
	version      uint32 // of the module, 0 for the newest
}

// findTask returns the task that a call names: by its full name, as MODULE.TASK, or by the name
// of a command module. If this node does not know the task, it catches up once. The state
// machine refuses tasks that are still unknown.
func (s *Submitter) findTask(ctx context.Context, in scope, name string, version uint32) (taskName, error) {
	found, known := s.lookUpTask(in, name, version)
	if known {
		return found, nil
	}
	if err := s.cluster.CatchUp(ctx); err != nil {
		return found, err
	}
	found, known = s.lookUpTask(in, name, version)
	if known {
		return found, nil
	}
	if err := checkTaskName(name); err != nil {
		return found, err
	}
	if found.module == name {
		return found, fieldError("task", `"`+name+`" is neither the full name of a task in namespace `+in.namespace+` nor a command module: use "MODULE.TASK"`)
	}
	return found, nil
}

// lookUpTask reports whether this node knows the task. If not, it returns what MODULE.TASK means.
func (s *Submitter) lookUpTask(in scope, name string, version uint32) (found taskName, known bool) {
	if in.upload.hasFullName(name) {
		return taskName{in.upload.Info.Name, name, true, version}, true
	}
	for _, v := range in.versions {
		if v.Kind != command.KindModule {
			continue
		}
		if d, _ := s.cluster.Document(v.Kind, in.namespace, v.Name, v.Version); d.Attributes.HasFullName(name) {
			return taskName{v.Name, name, true, cmp.Or(version, v.Version)}, true
		}
	}
	if module := s.cluster.TaskModule(in.namespace, name); module != "" && in.upload.module(module, 0) == nil {
		return taskName{module, name, true, cmp.Or(version, in.versions.Of(command.KindModule, module))}, true
	}
	found.module, found.task, _ = strings.Cut(name, ".")
	found.task = cmp.Or(found.task, queue.MainTask)
	found.version = cmp.Or(version, in.versions.Of(command.KindModule, found.module))
	if found.module == queue.Builtin {
		return found, true
	}
	if m := in.upload.module(found.module, version); m != nil {
		found.full = in.upload.hasFullName(found.task)
		return found, true
	}
	d, _ := s.cluster.Document(command.KindModule, in.namespace, found.module, found.version)
	found.full = d.Attributes.HasFullName(found.task)
	return found, slices.Contains(d.Attributes.Tasks, found.task)
}

// checkTaskName refuses names that no task can have.
func checkTaskName(name string) error {
	module, task, dotted := strings.Cut(name, ".")
	switch {
	case name == "":
		return fieldError("task", `required: use "MODULE.TASK"`)
	case !IsLowerName(module):
		return fieldError("task", `"`+clip(name)+`" is not the full name of a task, and does not start with a valid module name: `+
			`use "MODULE.TASK", where MODULE is a lower-case letter followed by up to 62 of a-z, 0-9, _ and -`)
	case dotted && !IsTask(task):
		return fieldError("task", `"`+clip(name)+`" does not end with a valid task name: use a letter or _, followed by A-Z, a-z, 0-9, _, . and -`)
	}
	return nil
}

// qualifier returns a function that puts the prefix "MODULE." before the name of a call's task if it
// is ".TASK". That is how modules name their own tasks.
func qualifier(module string) func(*wire.Call) {
	return func(call *wire.Call) {
		if strings.HasPrefix(call.Task, ".") {
			call.Task = module + call.Task
		}
	}
}

func changeCall(call *wire.Call, change func(*wire.Call)) {
	change(call)
	changeCanvases(change, call.Link, call.LinkError)
}

func changeCanvas(c *wire.Canvas, change func(*wire.Call)) {
	if c.Call != nil {
		changeCall(c.Call, change)
	}
	for _, m := range [...]*wire.Mapped{c.Map, c.Starmap, c.Chunks} {
		if m != nil {
			changeCall(&m.Task, change)
		}
	}
	if c.Chord != nil {
		changeCanvases(change, c.Chord.Header)
		changeCanvas(&c.Chord.Body, change)
	}
	changeCanvases(change, c.Chain, c.Group, c.Link, c.LinkError)
}

func changeCanvases(change func(*wire.Call), lists ...[]wire.Canvas) {
	for _, list := range lists {
		for i := range list {
			changeCanvas(&list[i], change)
		}
	}
}

// changeCalls changes all calls of a workflow or schedule. definition is a pointer.
func changeCalls(definition any, change func(*wire.Call)) {
	changeValue(reflect.ValueOf(definition), change)
}

func changeValue(v reflect.Value, change func(*wire.Call)) {
	switch v.Kind() {
	case reflect.Pointer:
		if !v.IsNil() {
			changeValue(v.Elem(), change)
		}
	case reflect.Slice:
		for i := range v.Len() {
			changeValue(v.Index(i), change)
		}
	case reflect.Map: // its values cannot be changed in place
		for _, key := range v.MapKeys() {
			value := reflect.New(v.Type().Elem()).Elem()
			value.Set(v.MapIndex(key))
			changeValue(value, change)
			v.SetMapIndex(key, value)
		}
	case reflect.Struct:
		switch x := v.Addr().Interface().(type) {
		case *wire.Call:
			changeCall(x, change)
			return
		case *wire.Canvas:
			changeCanvas(x, change)
			return
		}
		for i := range v.NumField() {
			if v.Type().Field(i).IsExported() {
				changeValue(v.Field(i), change)
			}
		}
	}
}
