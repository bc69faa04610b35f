package callargs

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// optionFlags holds the flags of one option of a call. An option that is an object has a flag for each member, such as
// --retry and --retry-backoff. All of them follow from the declaration of wire.Call.
type optionFlags struct {
	key   string
	flags []valueFlag
}

// valueFlag sets an option, or one of its members.
type valueFlag struct {
	*pflag.Flag
	member   string // empty if the flag sets the whole option
	required bool   // the other flags of the option need this one
	value    any    // points to the parsed value
}

// addOption defines the flags of an option.
func addOption(cmd *cobra.Command, option *wire.Field) optionFlags {
	name := flagName(option, "")
	members := option.Members()
	if members == nil {
		return optionFlags{key: option.Key, flags: []valueFlag{addFlag(cmd, name, option)}}
	}
	o := optionFlags{key: option.Key}
	for _, member := range members {
		memberName := flagName(&member, name+"-")
		if member.Shorthand {
			memberName = name
		}
		flag := addFlag(cmd, memberName, &member)
		flag.member = member.Key
		flag.required = member.Required || member.Shorthand
		o.flags = append(o.flags, flag)
	}
	return o
}

func flagName(f *wire.Field, prefix string) string {
	return cmp.Or(f.Tag.Get("flag"), prefix+strings.ReplaceAll(cmp.Or(f.Alias, f.Key), "_", "-"))
}

func addFlag(cmd *cobra.Command, name string, f *wire.Field) valueFlag {
	set := cmd.Flags()
	usage := optionHelp[f.Owner.Name()+"."+f.Name]
	if f.Default != "" && f.Default != "0" && f.Default != "false" {
		usage += " (default " + f.Default + ")"
	}
	var value any
	var placeholder string
	switch t := f.ValueType(); t {
	case reflect.TypeFor[bool]():
		value = set.Bool(name, false, usage)
	case reflect.TypeFor[int]():
		value, placeholder = set.Int(name, 0, usage), "N"
	case reflect.TypeFor[float64]():
		value, placeholder = set.Float64(name, 0, usage), "NUMBER"
	case reflect.TypeFor[[]string]():
		value, placeholder = set.StringSlice(name, nil, usage), "LIST"
	case reflect.TypeFor[[]int]():
		value, placeholder = set.IntSlice(name, nil, usage), "LIST"
	case reflect.TypeFor[map[string]string]():
		value, placeholder = set.StringToString(name, nil, usage+"; repeatable"), "NAME=VALUE"
	case reflect.TypeFor[string](): // --unique-key KEY
		lastWord := name[strings.LastIndex(name, "-")+1:]
		value, placeholder = set.String(name, "", usage), cmp.Or(strings.Join(f.Enum, "|"), strings.ToUpper(lastWord))
	case reflect.TypeFor[wire.Expires]():
		value, placeholder = set.String(name, "", usage), "DURATION|TIME"
	default: // the decoder parses durations, sizes and the like
		value, placeholder = set.String(name, "", usage), strings.ToUpper(t.Name())
	}
	flag := set.Lookup(name)
	if placeholder != "" {
		flag.Value = withPlaceholder{flag.Value, placeholder}
		flag.DefValue = "" // help would otherwise show "[]"
	}
	if f.Enum != nil {
		cli.Complete(cmd, name, f.Enum...)
	}
	return valueFlag{Flag: flag, value: value}
}

// withPlaceholder changes the word that help shows after the name of a flag.
type withPlaceholder struct {
	pflag.Value
	placeholder string
}

// Type implements pflag.Value.
func (v withPlaceholder) Type() string { return v.placeholder }

// isSet reports whether the user has set the flag. As in JSON, an empty string is unset, but false and 0 are values.
func (f *valueFlag) isSet() bool { return f.Changed && f.Value.String() != "" }

// apply sets the option in a call if one of its flags is set. It uses the server's decoder, so the same limits apply.
func (o *optionFlags) apply(p *cli.FlagParser, call *wire.Call) {
	first := slices.IndexFunc(o.flags, func(f valueFlag) bool { return f.isSet() })
	if first < 0 {
		return
	}
	blamed := o.flags[first].Name
	members := map[string]any{}
	for _, f := range o.flags {
		if f.isSet() {
			members[f.member] = f.value
		} else if f.required {
			p.Fail(blamed, fmt.Errorf("needs --%s %s", f.Name, f.Value.Type()))
			return
		}
	}
	value, isWhole := members[""]
	if !isWhole {
		value = members
	}
	body, err := json.Marshal(map[string]any{o.key: value})
	if err == nil {
		err = wire.Decode(body, call)
	}
	if invalid, ok := errors.AsType[*wire.FieldError](err); ok {
		err = errors.New(invalid.Reason)
		for _, f := range o.flags {
			if invalid.Field == o.key+"."+f.member {
				blamed = f.Name
			}
		}
	}
	if err != nil {
		p.Fail(blamed, err)
	}
}
