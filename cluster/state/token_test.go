package state

import (
	"fmt"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/token"
	"github.com/windrow-dev/windrow/queue"
)

func tokenDocument(id string, t command.TokenAttributes) *command.PutDocument {
	return &command.PutDocument{Kind: command.KindToken, Namespace: queue.DefaultNamespace, Name: id, Attributes: command.Attributes{Token: t}}
}

func (g *generator) tokenCommand() command.Command {
	id := g.pick("token", "1", "2", "3")
	switch g.pick("revoke", "no", "no", "yes", "by a token") {
	case "yes":
		return &command.RevokeToken{ID: id}
	case "by a token":
		return &command.Authorized{Token: g.pick("sender", "1", "2"), Command: &command.RevokeToken{ID: id}}
	}
	return tokenDocument(id, command.TokenAttributes{Name: id, Namespaces: []string{g.namespace()}, Creator: g.pick("creator", "", "1", "2")})
}

func TestRevokeToken_endsWhatItCreated(t *testing.T) {
	r := newRig(t)
	for _, a := range []command.TokenAttributes{
		{Name: "ann", SignIn: true}, {Name: "bob", SignIn: true}, {Name: "ci", Creator: "ann", CreatorPerson: "ann"}, {Name: "child", Creator: "ci"},
		{Name: "grandchild", Creator: "child"}, {Name: "other", Creator: "bob", CreatorPerson: "bob"},
	} {
		r.do(tokenDocument(a.Name, a))
	}
	left := func(want string) {
		t.Helper()
		var ids []string
		for _, d := range r.m.DocumentsOfKind(command.KindToken) {
			ids = append(ids, d.Name)
		}
		if fmt.Sprint(ids) != want {
			t.Errorf("tokens %v, want %s", ids, want)
		}
	}
	r.do(&command.DeleteDocument{Kind: command.KindToken, Namespace: queue.DefaultNamespace, Name: "ann"}) // she signs out
	r.do(tokenDocument("again", command.TokenAttributes{Name: "ann", SignIn: true}))
	left("[again bob child ci grandchild other]")
	r.do(&command.RevokeToken{ID: "again"})
	left("[bob other]")
	r.answers(tokenDocument("late", command.TokenAttributes{Name: "late", Creator: "ci"}), command.CodeConflict)
}

func TestAuthorized_needsItsTokenWhenItIsApplied(t *testing.T) {
	r := newRig(t)
	admin := tokenDocument("admin", command.TokenAttributes{})
	admin.Digest = "aa11"
	r.do(admin)
	r.do(tokenDocument("1", command.TokenAttributes{Name: "ci"}))
	send := func(id, digest, variable string, want command.Code) {
		t.Helper()
		r.answers(&command.Authorized{Token: id, Digest: digest,
			Command: &command.PutDocument{Kind: command.KindVariable, Namespace: "team", Name: variable, Body: []byte("1")}}, want)
		if _, stored := r.m.Variable("team", variable); stored != (want == command.OK) {
			t.Errorf("variable %s is stored: %t", variable, stored)
		}
	}
	send("1", "", "a", command.OK)
	send("admin", "aa", "b", command.OK)
	r.do(&command.RevokeToken{ID: "1"})
	admin.Digest = "bb22"
	r.do(admin)
	send("1", "", "c", command.CodeUnauthorized)
	send("admin", "aa", "d", command.CodeUnauthorized)
}

func TestTokens_areLimitedByNamespace(t *testing.T) {
	r := newRig(t)
	create := func(id, name string, namespaces ...string) *command.PutDocument {
		return tokenDocument(id, command.TokenAttributes{Name: name, Namespaces: namespaces})
	}
	for i := range token.MaxPerNamespace {
		r.do(create(fmt.Sprint(i), fmt.Sprint(i), "greedy"))
	}
	r.answers(create("a", "a", "greedy"), command.CodeConflict)
	r.answers(create("a", "a", "early", "greedy"), command.CodeConflict)
	r.answers(tokenDocument("person", command.TokenAttributes{Name: "ann", Namespaces: []string{"greedy"}, SignIn: true}), command.OK)
	r.answers(create("a", "1", "other"), command.OK)
	r.answers(create("b", "1", "other"), command.CodeConflict)
	r.answers(create("a", "2", "other"), command.CodeConflict)
}
