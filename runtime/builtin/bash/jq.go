package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/itchyny/gojq"
	"mvdan.cc/sh/v3/interp"
)

// jq reads and changes JSON.
func jq(p *process) error {
	set := p.flags()
	raw, compact, slurp := set.BoolP("raw-output", "r", false, ""), set.BoolP("compact-output", "c", false, ""), set.BoolP("slurp", "s", false, "")
	none, status, rawInput := set.BoolP("null-input", "n", false, ""), set.BoolP("exit-status", "e", false, ""), set.BoolP("raw-input", "R", false, "")
	names, values, err := p.variables()
	if err != nil {
		return err
	}
	if err := p.parse(set); err != nil {
		return err
	}
	filter := "."
	if len(p.args) > 0 {
		filter, p.args = p.args[0], p.args[1:]
	}
	query, err := gojq.Parse(filter)
	if err != nil {
		return fmt.Errorf("%w: %w", errUsage, err)
	}
	inputs, err := p.values(*slurp, *none && !strings.Contains(filter, "input"), *rawInput)
	if err != nil {
		return err
	}
	unread := gojq.NewIter(inputs...)
	code, err := gojq.Compile(query, gojq.WithVariables(names), gojq.WithInputIter(unread), gojq.WithEnvironLoader(p.exported))
	if err != nil {
		return fmt.Errorf("%w: %w", errUsage, err)
	}
	if *none {
		unread = gojq.NewIter[any](nil)
	}
	var last any
	for input, ok := unread.Next(); ok; input, ok = unread.Next() {
		results := code.RunWithContext(p.ctx, input, values...)
		for {
			result, ok := results.Next()
			if !ok {
				break
			}
			if err, failed := result.(error); failed {
				return err
			}
			last = result
			if err := p.printJSON(result, *raw, *compact); err != nil {
				return err
			}
		}
	}
	if *status && (last == nil || last == false) {
		return interp.ExitStatus(1)
	}
	return nil
}

// variables removes --arg NAME TEXT and --argjson NAME JSON from the arguments.
func (p *process) variables() (names []string, values []any, err error) {
	var rest []string
	for i := 0; i < len(p.args); i++ {
		kind := p.args[i]
		if kind != "--arg" && kind != "--argjson" {
			rest = append(rest, kind)
			continue
		}
		if i+2 >= len(p.args) {
			return nil, nil, fmt.Errorf("%w: %s needs a name and a value", errUsage, kind)
		}
		var value any = p.args[i+2]
		if kind == "--argjson" {
			if err := json.Unmarshal([]byte(p.args[i+2]), &value); err != nil {
				return nil, nil, fmt.Errorf("%w: %s: %w", errUsage, p.args[i+1], err)
			}
		}
		names, values = append(names, "$"+p.args[i+1]), append(values, value)
		i += 2
	}
	p.args = rest
	return names, values, nil
}

// values reads the JSON values of all files.
func (p *process) values(slurp, none, raw bool) ([]any, error) {
	all := []any{}
	if none && len(p.args) == 0 {
		return all, nil
	}
	var whole strings.Builder
	for _, name := range p.files() {
		text, err := p.read(name)
		if err != nil {
			return nil, err
		}
		if raw {
			whole.Write(text)
			for line := range strings.Lines(string(text)) {
				all = append(all, strings.TrimSuffix(line, "\n"))
			}
			continue
		}
		d := json.NewDecoder(bytes.NewReader(text))
		d.UseNumber() // a float would change large IDs
		for {
			var value any
			if err := d.Decode(&value); errors.Is(err, io.EOF) {
				break
			} else if err != nil {
				return nil, fmt.Errorf("%s: %w", name, err)
			}
			all = append(all, value)
		}
	}
	if slurp && raw {
		return []any{whole.String()}, nil
	}
	if slurp {
		all = []any{all}
	}
	return all, nil
}

func (p *process) printJSON(value any, raw, compact bool) error {
	if text, ok := value.(string); ok && raw {
		return p.writeLine(text)
	}
	text, err := gojq.Marshal(value)
	if err != nil {
		return err
	}
	if !compact {
		var pretty bytes.Buffer
		if err := json.Indent(&pretty, text, "", "  "); err != nil {
			return err
		}
		text = pretty.Bytes()
	}
	return p.writeLine(string(text))
}
