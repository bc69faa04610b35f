package callargs

import (
	"cmp"
	"encoding/json"
	"reflect"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// commonOptions lists the options that have a flag of their own, the most common first. --option sets all others.
var commonOptions = []struct{ flag, option, usage string }{
	{"queue", "queue", "send the task to this `QUEUE` (default \"default\")"},
	{"timeout", "timeout", "time limit for one attempt, a `DURATION` (default 5m)"},
	{"retry", "retry", "retry a failed attempt up to `N` times"},
	{"memory", "memory", "memory limit for one attempt, a `SIZE` (default 64MiB, for Python 512MiB)"},
	{"priority", "priority", "priority `N` from 0 to 9; higher runs first (default 5)"},
	{"countdown", "countdown", "wait for this `DURATION` before starting the task"},
	{"version", "version", "run version `N` of the module (default: the latest)"},
	{"idempotency-key", "idempotency_key", "make the call safe to repeat: for 24 hours, the same `KEY` returns the same task"},
	{"outputs", "outputs", "`FILES` in /tmp to keep: names or patterns such as *.png, separated by commas"},
	{"exit-codes", "exit_codes", "exit `CODES` that mean success, separated by commas (default 0)"},
	{"stdout", "output", "`FORMAT` of a command's stdout: auto, json, text, base64 or file (default auto)"},
}

// AddOptions defines the flags for the options that have at least the given scope.
func (c *Flags) AddOptions(a *cli.App, cmd *cobra.Command, scope wire.Scope) {
	c.set, c.scope = cmd.Flags(), scope
	options := wire.Options(scope)
	for _, common := range commonOptions {
		option, ok := findField(options, common.option)
		switch {
		case !ok:
		case option.ValueType().Kind() == reflect.Slice:
			c.set.StringSlice(common.flag, nil, common.usage)
		default:
			c.set.String(common.flag, "", common.usage)
		}
		if option.Enum != nil {
			cli.Complete(cmd, common.flag, option.Enum...)
		}
	}
	cli.PairsVar(c.set, &c.labels, "label", "label as `NAME=VALUE`, to find the task later")
	c.set.StringArrayVar(&c.options, "option", nil, "any other task option as `NAME=VALUE`, such as pool=db or retry.backoff=10s; repeatable")
	cli.Complete(cmd, "option", optionNames(options)...)
	a.CompleteFlag(cmd, "queue", cli.QueueNames)
}

// optionNames returns the names that --option accepts.
func optionNames(options []wire.Field) (names []string) {
	for _, option := range options {
		name := cmp.Or(option.Alias, option.Key)
		members := option.Members()
		if len(members) == 0 {
			names = append(names, name)
		}
		for _, member := range members {
			names = append(names, name+"."+member.Key)
		}
	}
	return names
}

func findField(fields []wire.Field, name string) (wire.Field, bool) {
	i := slices.IndexFunc(fields, func(f wire.Field) bool { return f.Key == name || f.Alias == name && name != "" })
	if i < 0 {
		return wire.Field{}, false
	}
	return fields[i], true
}

// readOptions adds the options of the call to an update.
func (c *Flags) readOptions(p *cli.FlagParser, u *Update) {
	for _, common := range commonOptions {
		f := c.set.Lookup(common.flag)
		if f == nil || !f.Changed {
			continue
		}
		text := f.Value.String()
		if list, ok := f.Value.(pflag.SliceValue); ok {
			text = strings.Join(list.GetSlice(), ",")
		}
		p.Add(c.readOption(u, "--"+common.flag, common.option, text))
	}
	u.setAll("--label", "labels", c.labels)
	for _, pair := range c.options {
		name, text, ok := strings.Cut(pair, "=")
		if !ok {
			p.Add(cli.Usagef("--option %s: use NAME=VALUE", pair))
			continue
		}
		p.Add(c.readOption(u, "--option "+name, name, text))
	}
}

// readOption adds one option to an update. Its name is "OPTION" or "OPTION.MEMBER".
func (c *Flags) readOption(u *Update, flag, name, text string) error {
	options := wire.Options(c.scope)
	key, member, _ := strings.Cut(name, ".")
	option, known := findField(options, key)
	if !known {
		return unknownOption(flag, name, options)
	}
	kind := option.ValueType()
	if members := option.Members(); len(members) > 0 {
		member = cmp.Or(member, shorthandOf(option.Key))
		field, known := findField(members, member)
		if !known {
			return unknownOption(flag, name, []wire.Field{option})
		}
		member, kind = field.Key, field.ValueType()
	} else if member != "" && kind.Kind() == reflect.Map {
		kind = kind.Elem()
	}
	value, err := optionValue(flag, kind, text)
	if err == nil {
		u.set(flag, strings.TrimSuffix(option.Key+"."+member, "."), value)
	}
	return err
}

func unknownOption(flag, name string, options []wire.Field) error {
	names := optionNames(options)
	if near := wire.Nearest(name, names); near != "" {
		return cli.Usagef("%s: unknown option; did you mean %s?", flag, near)
	}
	return cli.Usagef("%s: unknown option; use one of %s", flag, strings.Join(names, ", "))
}

// optionValue converts text to the type of an option, so that a key such as 007 stays a string.
// A list is either JSON or separated by commas.
func optionValue(flag string, kind reflect.Type, text string) (any, error) {
	switch {
	case kind.Kind() == reflect.String:
		return text, nil
	case kind.Kind() != reflect.Slice, kind == reflect.TypeFor[json.RawMessage]():
		return cli.ParseValue(flag, text)
	case strings.HasPrefix(text, "[") && json.Valid([]byte(text)):
		return json.RawMessage(text), nil
	}
	list := []any{}
	for _, item := range strings.FieldsFunc(text, func(r rune) bool { return r == ',' }) {
		value, err := optionValue(flag, kind.Elem(), item)
		if err != nil {
			return nil, err
		}
		list = append(list, value)
	}
	return list, nil
}
