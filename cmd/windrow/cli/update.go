package cli

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Update reads an object and passes it to write, which must send the version that it was given. If the
// object does not exist, write receives its zero value. Update starts again if someone else writes in between.
func Update[T any](
	ctx context.Context, name string, read func(context.Context, string) (*T, error), write func(old *T) (*T, error),
) (saved *T, err error) {
	err = windrow.RetryOnConflict(ctx, func() error {
		old, err := read(ctx, name)
		if windrow.IsNotFound(err) {
			old, err = new(T), nil
		}
		if err == nil {
			saved, err = write(old)
		}
		return err
	})
	return saved, err
}

// Object is a JSON object that a command changes field by field. Its methods accept a path, which is
// the name of a field or "FIELD.MEMBER". Values stay encoded, so numbers keep all their digits.
type Object map[string]json.RawMessage

// ObjectOf returns the fields of a value. It is empty unless the value is encoded as a JSON object.
func ObjectOf(v any) Object {
	var o Object
	if json.Unmarshal(windrow.JSON(v), &o) != nil || o == nil {
		return Object{}
	}
	return o
}

// Has reports whether a path has a value.
func (o Object) Has(path string) bool {
	if field, member, nested := strings.Cut(path, "."); nested {
		return ObjectOf(o[field])[member] != nil
	}
	return o[path] != nil
}

// Set stores a value at a path.
func (o Object) Set(path string, value any) {
	field, member, nested := strings.Cut(path, ".")
	if nested {
		members := ObjectOf(o[field])
		members[member] = windrow.JSON(value)
		value = members
	}
	o[field] = windrow.JSON(value)
}

// Merge copies the fields of another object. If a field is an object in both, it keeps the members that the other one lacks.
func (o Object) Merge(other Object) {
	for field, value := range other {
		members := ObjectOf(value)
		if len(members) == 0 {
			o[field] = value
		}
		for name, member := range members {
			o.Set(field+"."+name, member)
		}
	}
}

// Remove deletes the values at some paths, if they exist.
func (o Object) Remove(paths ...string) {
	for _, path := range paths {
		field, member, nested := strings.Cut(path, ".")
		members := ObjectOf(o[field])
		delete(members, member)
		if nested && len(members) > 0 {
			o.Set(field, members)
		} else if o.Has(path) {
			delete(o, field)
		}
	}
}

// Unset removes the paths that the user passed to --unset. It fails if one has no value, which is probably a typo.
func (o Object) Unset(paths []string) error {
	for _, path := range paths {
		if !o.Has(path) {
			return Usagef("--unset %s: this setting has no value. The current settings are: %s", path, strings.Join(slices.Sorted(maps.Keys(o)), ", "))
		}
		o.Remove(path)
	}
	return nil
}

// Decode decodes the object as the server would, so that mistakes are reported before anything is sent.
func (o Object) Decode(into any) error {
	if err := wire.Decode(windrow.JSON(o), into); err != nil {
		return AsUsage(err)
	}
	return nil
}

// UnsetVar defines the flag --unset. examples names some settings for its help.
func UnsetVar(cmd *cobra.Command, paths *[]string, examples string) {
	cmd.Flags().StringSliceVar(paths, "unset", nil, "remove the setting with this `NAME`, such as "+examples+"; repeatable")
}
