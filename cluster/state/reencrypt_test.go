package state

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/windrow-dev/windrow/cluster/command"
)

func (g *generator) reencryptCommand() command.Command {
	all := g.hooks()
	if len(all) == 0 {
		return g.nothing()
	}
	v := rapid.SampledFrom(all).Draw(g.t, "which")
	return &command.Reencrypt{Documents: []command.Reencrypted{{Kind: command.KindWebhook, Namespace: v.Namespace, Name: v.Name,
		Version: uint32(rapid.IntRange(int(v.Version)-1, int(v.Version)).Draw(g.t, "version")), Body: []byte(g.pick("body", `{"n":1}`, `{"n":2}`))}}}
}

func TestReencrypt_changesNothingElse(t *testing.T) {
	r := newRig(t)
	put := func(kind, body string) *command.PutDocument {
		return &command.PutDocument{Kind: kind, Namespace: "default", Name: "a", Body: []byte(body)}
	}
	for _, c := range []*command.PutDocument{put(command.KindSecret, "old"), put(command.KindSecret, "new"), variable("default", "a", "1", ""),
		put(command.KindWebhook, "old")} {
		r.do(c)
	}
	r.do(&command.RecordDeliveries{Namespace: "default", Name: "a", Version: 1, Disable: "410"})
	var list []command.Reencrypted
	for _, d := range []struct {
		kind    string
		version uint32
	}{{command.KindSecret, 1}, {command.KindSecret, 2}, {command.KindVariable, 1}, {command.KindWebhook, 1}, {command.KindConnection, 1}} {
		list = append(list, command.Reencrypted{Kind: d.kind, Namespace: "default", Name: "a", Version: d.version, Body: []byte{'v', '0' + byte(d.version)}})
	}
	before, _ := r.m.Document(command.KindSecret, "default", "a", 0)
	r.do(&command.Reencrypt{Documents: list})
	r.m.WriteChanges()
	loaded := New(r.sink)
	if err := loaded.Load(scanOf(r.sink)); err != nil {
		t.Fatal(err)
	}
	for _, m := range []*Machine{r.m, loaded} {
		for kind, want := range map[string]string{command.KindSecret: "v2", command.KindWebhook: "v1"} {
			if d, _ := m.Document(kind, "default", "a", 0); string(d.Body) != want {
				t.Errorf("%s has the body %q, want %q", kind, d.Body, want)
			}
		}
		if after, _ := m.Document(command.KindSecret, "default", "a", 0); after.Version != 2 || after.CreatedAt != before.CreatedAt || string(before.Body) != "new" {
			t.Errorf("%+v became %+v", before, after)
		}
		if v, _ := m.Variable("default", "a"); string(v) != "1" {
			t.Errorf("it changed a variable to %s", v)
		}
		if _, ok := m.Document(command.KindConnection, "default", "a", 0); ok {
			t.Error("it created a document")
		}
		if o, _ := m.Outbox("default", "a"); o.Disabled == "" {
			t.Error("it enabled a webhook")
		}
	}
}
