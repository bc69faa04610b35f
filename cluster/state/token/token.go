// Package token is the part of the state machine with the rules for tokens. They are documents of
// the catalog, so the package has no state of its own.
package token

import (
	"math"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/cluster/catalog"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/queue"
)

// Limits of the number of tokens. Sign-ins do not count, because each person has few.
const (
	MaxPerNamespace = 1000
	Max             = 10_000
)

func find(c *catalog.Catalog, id string) *command.Document {
	return c.Get(catalog.Key{Kind: command.KindToken, Namespace: queue.DefaultNamespace, Name: id}).Newest()
}

func all(e *entry.Entry, c *catalog.Catalog) []*command.Document {
	list := c.List(command.KindToken, queue.DefaultNamespace, "", math.MaxInt)
	e.Charge(len(list))
	return list
}

// Check refuses the command of a token that was revoked or replaced.
func Check(c *catalog.Catalog, a *command.Authorized) *command.Result {
	if d := find(c, a.Token); d == nil || !strings.HasPrefix(d.Digest, a.Digest) {
		return command.Refuse(command.CodeUnauthorized, "token_revoked")
	}
	return nil
}

// Admit refuses a new token if it exists, if its creator was revoked, or if it exceeds a limit.
func Admit(e *entry.Entry, c *catalog.Catalog, put *command.PutDocument) *command.Result {
	t := &put.Attributes.Token
	switch {
	case t.Name == "" || put.IfVersion != 0: // the administrator's token, or a change
		return nil
	case find(c, put.Name) != nil:
		return command.Refuse(command.CodeConflict, "token_exists")
	case t.Creator != "" && find(c, t.Creator) == nil:
		return command.Refuse(command.CodeConflict, "token_creator_revoked")
	case t.SignIn:
		return nil
	}
	total, counts := 0, make([]int, len(t.Namespaces))
	for _, d := range all(e, c) {
		other := &d.Attributes.Token
		if other.SignIn {
			continue
		}
		if other.Name == t.Name && slices.Equal(other.Namespaces, t.Namespaces) {
			return command.Refuse(command.CodeConflict, "token_name_taken", t.Name)
		}
		total++
		for _, namespace := range other.Namespaces {
			if i, ok := slices.BinarySearch(t.Namespaces, namespace); ok {
				counts[i]++
			}
		}
	}
	if i := slices.IndexFunc(counts, func(n int) bool { return n >= MaxPerNamespace }); i >= 0 {
		return command.Refuse(command.CodeConflict, "too_many_namespace_tokens", t.Namespaces[i], MaxPerNamespace)
	}
	if total >= Max {
		return command.Refuse(command.CodeConflict, "too_many_tokens", Max)
	}
	return nil
}

// creator is a token, or a person.
type creator struct{ id, person string }

// Revoke calls remove for a token, and for all that it has created.
func Revoke(e *entry.Entry, c *catalog.Catalog, id string, remove func(*command.DeleteDocument) command.Result) command.Result {
	first := find(c, id)
	if first == nil {
		return *command.Refuse(command.CodeNotFound, "no_token", id)
	}
	created := map[creator][]*command.Document{}
	for _, d := range all(e, c) {
		by := creator{id: d.Attributes.Token.Creator}
		if person := d.Attributes.Token.CreatorPerson; person != "" {
			by = creator{person: person}
		}
		created[by] = append(created[by], d)
	}
	for next := []*command.Document{first}; len(next) > 0; next = next[1:] {
		d := next[0]
		by := creator{id: d.Name}
		if d.Attributes.Token.SignIn {
			by = creator{person: d.Attributes.Token.Name}
		}
		next = append(next, created[by]...)
		delete(created, by)
		e.Spend()
		remove(&command.DeleteDocument{Kind: d.Kind, Namespace: d.Namespace, Name: d.Name})
	}
	return command.Result{}
}
