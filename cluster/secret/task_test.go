package secret

import (
	"log/slog"
	"slices"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

// withVariables adds variables to documents. Their bodies are not JSON.
type withVariables struct {
	documents
	values map[string]string
}

func (d withVariables) Document(kind, namespace, name string, version uint32) (command.Document, bool) {
	if value, ok := d.values[name]; ok && kind == command.KindVariable {
		return command.Document{Body: (&command.Variable{Value: []byte(value)}).Body()}, true
	}
	return d.documents.Document(kind, namespace, name, version)
}

func settingsStore(t *testing.T) *Store {
	keys := testKeys(t)
	docs := documents{command.KindModule + "/etl": withTasks(map[string][]string{"sign": {"secret:own", "secret:db", "secret:others"}, "bare": nil})}
	for name, modules := range map[string][]string{"own": {"etl"}, "all": {command.AllModules}, "db": nil, "others": {"shop"}} {
		sealed, err := keys.Seal([]byte("${vars.region} of "+name), command.KindSecret, "default", name)
		if err != nil {
			t.Fatal(err)
		}
		docs[command.KindSecret+"/"+name] = command.Secret{Modules: modules, Sealed: sealed}
	}
	values := map[string]string{"region": `"e\"u"`, "limits": `{"rows":3}`, "zero": `"\u0000"`, "large": `"` + strings.Repeat("x", 60<<10) + `"`}
	return &Store{Documents: withVariables{docs, values}, Keys: keys, Log: slog.New(slog.DiscardHandler)}
}

func TestStore_SecretForTask_needsTheTaskAndTheSecretToAgree(t *testing.T) {
	s := settingsStore(t)
	for _, x := range []struct{ task, name, want string }{
		{"sign", "own", "of own"},
		{"bare", "own", `add secrets=["own"]`},
		{"sign", "all", `add secrets=["all"]`},
		{"sign", "db", "windrow secret set db --module etl"}, // the password of a connection
		{"sign", "others", "--module shop,etl"},
	} {
		got, err := s.SecretForTask(&queue.Spec{Namespace: "default", Module: "etl", Task: x.task}, x.name)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, x.want) {
			t.Errorf("%+v: %s", x, got)
		}
	}
}

func TestStore_Environment_replacesReferencesOnce(t *testing.T) {
	s := settingsStore(t)
	e, err := s.Environment("default", "etl", map[string]string{"A": "${HOME}/${vars.region}/${vars.limits}/${secrets.own}$", "B": "${secrets.all}${secrets.own}"})
	if err != nil || e.Values["A"] != `${HOME}/e"u/{"rows":3}/${vars.region} of own$` || !slices.Equal(e.Secrets, []string{"${vars.region} of own", "${vars.region} of all"}) {
		t.Errorf("%+v, %v", e, err)
	}
	for text, want := range map[string]string{
		"${secrets.db}": "not allowed", "${secrets.none}": "windrow secret set none --module etl", "${vars.none}": "windrow variable set none",
		"${vars.region": "closing brace", "${vars.zero}": "zero byte", strings.Repeat("${vars.large}", 4000): "too large",
	} {
		if _, err := s.Environment("default", "etl", map[string]string{"KEY": text}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.50s gives %v", text, err)
		}
	}
}
