package callargs

import (
	"cmp"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Update contains the fields of a call that a command line names. It can be applied to a new call,
// or to the one that a schedule or route stores.
type Update struct {
	changes  []change
	replaces []string        // fields that the new input makes obsolete
	kwargs   json.RawMessage // the keyword arguments in the order of the command line, which Python can see
}

// change sets one field, or one member of a field.
type change struct {
	flag  string // as errors name it
	path  string
	value any
}

func (u *Update) set(flag, path string, value any) {
	u.changes = append(u.changes, change{flag, path, value})
}

func (u *Update) setAll(flag, field string, members map[string]string) {
	for _, name := range slices.Sorted(maps.Keys(members)) {
		u.set(flag, field+"."+name, members[name])
	}
}

// FirstFlag returns one of the flags that the update comes from, or "" if it changes nothing.
func (u *Update) FirstFlag() string {
	if len(u.changes) == 0 {
		return ""
	}
	return u.changes[0].flag
}

// Apply changes the fields of a call. It checks them with the server's decoder, and reports each mistake with its flag.
func (u *Update) Apply(call cli.Object) error {
	p := &cli.FlagParser{}
	call.Remove(u.replaces...)
	var changed []string
	flags := map[string]string{} // by path, and by field for its first change
	for _, c := range u.changes {
		field, member, _ := strings.Cut(c.path, ".")
		if flags[c.path] != "" {
			p.Add(cli.Usagef("%s: %s is set twice", c.flag, cmp.Or(member, field)))
		}
		flags[c.path] = c.flag
		if !slices.Contains(changed, field) {
			changed = append(changed, field)
			flags[field] = c.flag
			expandShorthand(call, field)
		}
		call.Set(c.path, c.value)
	}
	for _, field := range changed {
		if main := shorthandOf(field); main != "" && !call.Has(field+"."+main) {
			p.Add(cli.Usagef("%s: also set %s.%s", flags[field], field, main))
			continue
		}
		err := cli.Object{field: call[field]}.Decode(new(wire.Call))
		if invalid, ok := errors.AsType[*wire.FieldError](err); ok {
			err = cli.Usagef("%s: %s", cmp.Or(flags[invalid.Field], flags[field]+": "+invalid.Field), invalid.Reason)
		}
		p.Add(err)
	}
	return p.Err
}

// expandShorthand turns the short form of an option, such as "retry": 3, into an object.
func expandShorthand(call cli.Object, field string) {
	main := shorthandOf(field)
	if main != "" && call.Has(field) && len(cli.ObjectOf(call[field])) == 0 {
		call.Set(field+"."+main, call[field])
	}
}

// shorthandOf returns the member of an option that its short form sets, or "".
func shorthandOf(name string) string {
	if option, ok := findField(wire.Options(wire.ScopeCall), name); ok {
		for _, member := range option.Members() {
			if member.Shorthand {
				return member.Key
			}
		}
	}
	return ""
}
