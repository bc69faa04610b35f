package state

import (
	"maps"
	"os"
	"reflect"
	"regexp"
	"slices"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
)

// coverage lists what a log has used: each command, accepted ("Decide") and
// refused ("Decide refused"), the kinds of documents ("PutDocument pool"), and
// each field that was not zero in an accepted command ("Suspend.Signal").
type coverage map[string]bool

// add records a command.
func (c coverage) add(cmd command.Command, accepted bool) {
	v := reflect.ValueOf(cmd).Elem()
	name := v.Type().Name()
	if !accepted {
		c[name+" refused"] = true
		return
	}
	c[name] = true
	switch d := cmd.(type) {
	case *command.PutDocument:
		c[name+" "+d.Kind] = true
	case *command.DeleteDocument:
		c[name+" "+d.Kind] = true
	}
	c.walk(v)
}

func (c coverage) walk(v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer:
		if !v.IsNil() {
			c.walk(v.Elem())
		}
	case reflect.Slice:
		for i := range v.Len() {
			c.walk(v.Index(i))
		}
	case reflect.Struct:
		for i := range v.NumField() {
			f := v.Type().Field(i)
			if f.IsExported() && !v.Field(i).IsZero() {
				c[v.Type().Name()+"."+f.Name] = true
				c.walk(v.Field(i))
			}
		}
	}
}

// everything lists all that a log can use, derived from the types of the
// commands.
func everything(t *testing.T) []string {
	all := coverage{}
	for _, c := range allCommands() {
		t := reflect.TypeOf(c).Elem()
		all[t.Name()], all[t.Name()+" refused"] = true, true
		list(all, t)
	}
	for _, kind := range documentKinds(t) {
		all["PutDocument "+kind], all["DeleteDocument "+kind] = true, true
	}
	return slices.Sorted(maps.Keys(all))
}

// documentKinds reads the constants Kind… of package command.
func documentKinds(t *testing.T) (kinds []string) {
	t.Helper()
	b, err := os.ReadFile("../command/document.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range regexp.MustCompile(`(?m)^\tKind\w+ += "(\w+)"`).FindAllSubmatch(b, -1) {
		kinds = append(kinds, string(m[1]))
	}
	if len(kinds) == 0 {
		t.Fatal("no kinds of documents found")
	}
	return kinds
}

func list(all coverage, t reflect.Type) {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice {
		t = t.Elem()
	}
	if t.Kind() != reflect.Struct {
		return
	}
	for i := range t.NumField() {
		if f := t.Field(i); f.IsExported() && !all[t.Name()+"."+f.Name] {
			all[t.Name()+"."+f.Name] = true
			list(all, f.Type)
		}
	}
}

// addEntry records the commands of an entry.
func (c coverage) addEntry(entry []byte, results []command.Result) {
	b, err := command.DecodeBatch(entry)
	if err != nil {
		panic(err)
	}
	for i, cmd := range b.Commands {
		c.add(cmd, results[i].Code == command.OK)
		if len(results[i].Refused) > 0 { // a part of it was refused
			c.add(cmd, false)
		}
	}
}

// uncovered lists what no log can use, with the reason.
var uncovered = map[string]string{
	"NewRun.Assets":   "encoded in the plan of a schedule",
	"NewRun.Workflow": "encoded in the plan of a schedule",

	"AppendAudit refused":     "it never is",
	"Continue refused":        "it never is",
	"DismissFailures refused": "it never is",
	"Reencrypt refused":       "it never is",
	"SetVersion refused":      "it never is",
	"SizeBlobs refused":       "it never is",
}

func missing(t *testing.T, seen coverage) []string {
	t.Helper()
	return slices.DeleteFunc(everything(t), func(name string) bool { return seen[name] || uncovered[name] != "" })
}
