package state

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
)

func variable(namespace, key, value, about string) *command.PutDocument {
	v := command.Variable{Value: []byte(value), Description: about}
	return &command.PutDocument{Kind: command.KindVariable, Namespace: namespace, Name: key, Body: v.Body()}
}

func TestVariables(t *testing.T) {
	r := newRig(t)
	r.do(variable("default", "a", `{"x":"1\n2"}`, "two\nlines"))
	r.do(variable("default", "b", `null`, ""))
	r.do(variable("other", "a", `7`, ""))
	r.do(variable("default", "a", `{"x":2}`, "two\nlines"))
	r.do(variable("default", "c", `1`, ""))
	r.do(&command.DeleteDocument{Kind: command.KindVariable, Namespace: "default", Name: "c"})
	loaded := New(r.sink)
	if err := loaded.Load(scanOf(r.sink)); err != nil {
		t.Fatal(err)
	}
	for _, m := range []*Machine{r.m, loaded} {
		for at, want := range map[[2]string]string{{"default", "a"}: `{"x":2}`, {"default", "b"}: "null", {"other", "a"}: "7", {"other", "b"}: "",
			{"default", "c"}: ""} {
			if got, ok := m.Variable(at[0], at[1]); string(got) != want || ok != (want != "") {
				t.Errorf("%v is %s, %v", at, got, ok)
			}
		}
		d, _ := m.Document(command.KindVariable, "default", "a", 0)
		if v := command.VariableOf(d.Body); v.Description != "two\nlines" || d.Version != 2 {
			t.Errorf("%+v of version %d", v, d.Version)
		}
	}
	r.now += nameKept + 1
	r.entry(&command.Continue{})
	r.m.WriteChanges()
	for k := range r.sink {
		if k[0] == keys.KindDocument && strings.Contains(k, "\x01c") {
			t.Error("a removed variable leaves a record")
		}
	}
	if x := r.do(variable("default", "c", `1`, "")); x.Results[0].Version != 1 {
		t.Errorf("a name that is free begins with version %d", x.Results[0].Version)
	}
}

func TestSettingsAreBounded(t *testing.T) {
	r := newRig(t)
	full := func(c command.Command) {
		t.Helper()
		if x := r.entry(c).Results[0]; x.Code != command.CodeSettingsFull {
			t.Fatalf("%+v", x)
		}
	}
	cmds := make([]command.Command, maxSettings)
	for i := range cmds {
		cmds[i] = variable("default", fmt.Sprint("v", i), "1", "")
	}
	r.entry(cmds...)
	full(variable("default", "more", "1", ""))
	r.do(variable("default", "v7", "22", ""))
	r.do(variable("other", "more", "1", ""))
	r.do(&command.PutDocument{Kind: command.KindSecret, Namespace: "default", Name: "more", Body: []byte("{}")})
	r.do(&command.DeleteDocument{Kind: command.KindVariable, Namespace: "default", Name: "v8"})
	r.do(variable("default", "more", "1", ""))

	for i := range cmds {
		cmds[i] = &command.PutDocument{Kind: command.KindPool, Namespace: "default", Name: fmt.Sprint("p", i)}
	}
	r.entry(cmds...)
	full(&command.PutDocument{Kind: command.KindPool, Namespace: "default", Name: "more"})
	r.do(&command.PutDocument{Kind: command.KindPool, Namespace: "default", Name: "p7", Attributes: command.Attributes{PoolSlots: 1}})

	const parts = 32
	large := string(bytes.Repeat([]byte{'1'}, maxSettingBytes/parts))
	for i := range parts {
		r.do(variable("large", fmt.Sprint("v", i), large, ""))
	}
	full(variable("large", "more", "1", ""))
	full(variable("large", "v1", large+"1", ""))
	r.do(variable("large", "v1", "1", ""))
	r.do(variable("large", "more", "1", ""))
	for i := range allSettingsBytes/maxSettingBytes - 1 {
		for k := range parts {
			r.entry(variable(fmt.Sprint("n", i), fmt.Sprint("v", k), large, ""))
		}
	}
	full(variable("last", "v", large, ""))
}
