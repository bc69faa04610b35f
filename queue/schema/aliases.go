package schema

import (
	"slices"
	"strconv"
	"strings"
)

// Aliases returns all paths at which a call can pass the value that has a path such as "kwargs.password":
// by position, by name, and in its input. s can be nil.
func (s *Schema) Aliases(path string) []string {
	if s == nil {
		return nil
	}
	parts := strings.Split(path, ".")
	form, inside := parts[0], parts[1:]
	switch {
	case form == "input" && s.input != "" && (len(inside) == 0 || s.compiled.Properties[inside[0]] == nil):
		return s.pathsOf(s.input, inside)
	case len(inside) == 0:
	case form == "input", form == "kwargs":
		return s.pathsOf(inside[0], inside[1:])
	case form == "args":
		if i, err := strconv.Atoi(inside[0]); err == nil && i >= 0 && i < len(s.args) {
			return s.pathsOf(s.args[i], inside[1:])
		}
	}
	return nil
}

func (s *Schema) pathsOf(parameter string, inside []string) []string {
	paths := []string{"kwargs." + parameter, "input." + parameter}
	if i := slices.Index(s.args, parameter); i >= 0 {
		paths = append(paths, "args."+strconv.Itoa(i))
	}
	if parameter == s.input {
		paths = append(paths, "input")
	}
	for i := range paths {
		paths[i] = strings.Join(append([]string{paths[i]}, inside...), ".")
	}
	return paths
}
