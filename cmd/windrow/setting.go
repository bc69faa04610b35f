package main

import (
	"bytes"
	"context"
	"encoding/json"
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// settingService is the part of the client that variables, secrets and connections have in common.
type settingService[T any] interface {
	List(ctx context.Context) iter.Seq2[T, error]
	Get(ctx context.Context, name string) (*T, error)
	Delete(ctx context.Context, name string) error
}

// settingCommands contains the common parts of the commands for variables,
// secrets and connections.
type settingCommands[T any] struct {
	kind, example string // name of the kind, and an example of a name
	short         string // short help of the command get
	service       func(*windrow.Client) settingService[T]
	heads         []string
	row           func(*app, T) []string
	show          func(*app, *T) error
}

func (k *settingCommands[T]) names(ctx context.Context, c *windrow.Client) iter.Seq2[string, error] {
	return pick(k.service(c).List(ctx), func(t T) []string { return k.row(nil, t)[:1] })
}

func (k *settingCommands[T]) commands(a *app) []*cobra.Command {
	return []*cobra.Command{{
		Use:     "list",
		Short:   "List " + k.kind + "s",
		Example: "  windrow " + k.kind + " list",
		Args:    want(0, 0),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			return showList(a, k.service(c).List(cmd.Context()), 0, newTable(k.heads...), func(t T) []string { return k.row(a, t) })
		}),
	}, {
		Use:               "get NAME",
		Short:             k.short,
		Example:           "  windrow " + k.kind + " get " + k.example,
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(k.names),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			t, err := k.service(c).Get(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			return k.show(a, t)
		}),
	}, {
		Use:               "delete NAME",
		Short:             "Delete a " + k.kind,
		Example:           "  windrow " + k.kind + " delete " + k.example,
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(k.names),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if err := k.service(c).Delete(cmd.Context(), args[0]); err != nil {
				return err
			}
			return a.removed(args[0], k.kind+" "+args[0])
		}),
	}}
}

// noteRemoved names the settings that an update removes, because the command has not repeated them.
func noteRemoved(a *app, what string, old, now any) {
	if lost := missingFields("", windrow.JSON(old), windrow.JSON(now)); len(lost) > 0 {
		a.note("this update of " + what + " removes " + strings.Join(lost, ", ") + ". To keep a setting, repeat the command with it")
	}
}

// missingFields returns the paths of the members that only the first of two JSON objects has.
func missingFields(prefix string, old, now json.RawMessage) (paths []string) {
	var was, is map[string]json.RawMessage
	_, _ = json.Unmarshal(old, &was), json.Unmarshal(now, &is) // other values have no members
	for _, name := range slices.Sorted(maps.Keys(was)) {
		if is[name] == nil {
			paths = append(paths, prefix+name)
		} else {
			paths = append(paths, missingFields(prefix+name+".", was[name], is[name])...)
		}
	}
	return paths
}

// secretFrom reads a secret from a file, or from standard input if the name is
// "-". It removes the final line break. Secrets must not be on the command
// line, where other users can see them.
func (a *app) secretFrom(flag, file string) (string, error) {
	raw, err := readFile(file, a.in)
	if err != nil {
		return "", usagef("--%s: %v", flag, err)
	}
	raw = bytes.TrimSuffix(raw, []byte{'\n'})
	return string(bytes.TrimSuffix(raw, []byte{'\r'})), nil
}

func secretCommand(a *app) *cobra.Command {
	cmd := group(&cobra.Command{
		Use:     "secret",
		Short:   "Store secrets for connections and tasks",
		Example: "  windrow secret put github --file token\n  windrow connection put github https://api.github.com --header 'Authorization=Bearer ${secrets.github}'",
	})
	k := &settingCommands[wire.Secret]{
		kind: "secret", example: "github", short: "Show a secret without its value",
		service: func(c *windrow.Client) settingService[wire.Secret] { return c.Secrets },
		heads:   []string{"NAME", "?>VERSION", "UPDATED", "MODULES", "DESCRIPTION"},
		row: func(a *app, s wire.Secret) []string {
			return settingRow(a, s.Name, s.Version, s.UpdatedAt, strings.Join(s.Modules, ","), s.Description)
		},
		show: func(a *app, s *wire.Secret) error {
			return a.show(s, func(f *fields) {
				f.add("Name", s.Name)
				f.add("Description", s.Description)
				f.add("Modules", strings.Join(s.Modules, ", "))
				f.add("Updated", ago(a.now(), s.UpdatedAt.Time))
			})
		},
	}
	cmd.AddCommand(secretPut(a, k.names))
	cmd.AddCommand(k.commands(a)...)
	return cmd
}

func secretPut(a *app, known names) *cobra.Command {
	var file, about string
	var modules []string
	cmd := &cobra.Command{
		Use:               "put NAME",
		Short:             "Create or update a secret from a file or standard input",
		Example:           "  windrow secret put github --file token\n  pass show signing | windrow secret put signing --module shop",
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(known),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			value, err := a.secretFrom("file", file)
			if err != nil {
				return err
			}
			if old, err := c.Secrets.Get(cmd.Context(), args[0]); err == nil && !cmd.Flags().Changed("description") {
				about = old.Description
			}
			s, err := c.Secrets.Put(cmd.Context(), args[0], wire.SecretSettings{Value: value, Description: about, Modules: modules})
			if err != nil {
				return err
			}
			return a.say(s, "secret %s is saved", s.Name)
		}),
	}
	cmd.Flags().StringVar(&file, "file", "-", "`FILE` with the secret, - for standard input; a final line break is removed")
	cmd.Flags().StringSliceVar(&modules, "module", nil, "`MODULES` whose code may read the secret, * for all, '' for none (default unchanged)")
	cmd.Flags().StringVar(&about, "description", "", "description `TEXT`")
	return cmd
}
