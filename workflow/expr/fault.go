package expr

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/interpreter"
)

// Fault reports an error in an expression or in the values that it was given.
type Fault struct {
	// Field is the path of the string with the expression, for example
	// input.rows[2].
	Field string
	// Line and Column count from 1, in characters of that string. They are 0 if
	// the error has no single position.
	Line, Column int
	Reason       string
}

func (f *Fault) Error() string {
	var b strings.Builder
	b.WriteString(f.Field)
	switch {
	case f.Column == 0:
	case f.Line > 1:
		fmt.Fprintf(&b, " (line %d, column %d)", f.Line, f.Column)
	default:
		fmt.Fprintf(&b, " (column %d)", f.Column)
	}
	if b.Len() > 0 {
		b.WriteString(": ")
	}
	b.WriteString(f.Reason)
	return strings.TrimPrefix(b.String(), " ")
}

// place is the position of an expression in a string, counted from 0.
type place struct{ line, column int }

// after returns the position after a text that starts at p.
func (p place) after(text string) place {
	if i := strings.LastIndexByte(text, '\n'); i >= 0 {
		return place{p.line + strings.Count(text, "\n"), len([]rune(text[i+1:]))}
	}
	return place{p.line, p.column + len([]rune(text))}
}

// fault returns a Fault for a position in the expression that starts at p. It
// takes positions as CEL counts them: lines from 1, columns from 0.
func (p place) fault(field string, line, column int, reason string) *Fault {
	if line <= 1 {
		column += p.column
	}
	return &Fault{Field: field, Line: p.line + max(line, 1), Column: column + 1, Reason: reason}
}

// worst returns the first error that the library found. It is usually the cause
// of the others.
func worst(issues *cel.Issues, text string, s Scope, at place) *Fault {
	first := issues.Errors()[0]
	for _, e := range issues.Errors()[1:] {
		if e.Location.Line() < first.Location.Line() ||
			e.Location.Line() == first.Location.Line() && e.Location.Column() < first.Location.Column() {
			first = e
		}
	}
	return at.fault(s.Field, first.Location.Line(), max(first.Location.Column(), 0), plain(first.Message, text, s))
}

var (
	undeclared = regexp.MustCompile(`^undeclared reference to '(.*?)'`)
	mismatch   = regexp.MustCompile(`^found no matching overload for '(.*?)' applied to '(.*)'$`)
)

// typeNames replaces CEL's type names with those that expressions use.
var typeNames = strings.NewReplacer("google.protobuf.Timestamp", "timestamp", "google.protobuf.Duration", "duration",
	"null_type", "null")

// plain rewrites an error message of the library for users.
func plain(message, text string, s Scope) string {
	if m := undeclared.FindStringSubmatch(message); m != nil {
		name := strings.TrimPrefix(m[1], ".")
		if regexp.MustCompile(`\b` + regexp.QuoteMeta(name) + `\s*\(`).MatchString(text) {
			return "there is no function " + name
		}
		if strings.Contains(text, "-"+name) && !strings.Contains(text, "- "+name) {
			return fmt.Sprintf(`there is no %s: for a name with a "-" use brackets, such as vars["my-name"]`, name)
		}
		if (name == "item" || name == "index") && !s.Mapped && !s.Looped {
			return name + " exists only in a map, in the fields for each item"
		}
		return fmt.Sprintf("there is no %s: expressions can use %s", name, s.roots())
	}
	if m := mismatch.FindStringSubmatch(message); m != nil {
		return fmt.Sprintf("%s does not accept %s", called(m[1]), typeNames.Replace(m[2]))
	}
	switch {
	case strings.Contains(message, "recursion"):
		return "the expression is nested too deeply"
	case strings.Contains(message, "lookahead limit"):
		return "syntax error: not a valid expression"
	}
	if rest, ok := strings.CutPrefix(message, "Syntax error: "); ok {
		rest, _, _ = strings.Cut(rest, " expecting ")
		return "syntax error: " + strings.ReplaceAll(rest, "<EOF>", "the end")
	}
	return message
}

// called returns an operator as users write it.
func called(function string) string {
	if trimmed := strings.Trim(function, "_"); trimmed != "" && trimmed != function {
		return strings.ReplaceAll(trimmed, "_", "")
	}
	return strings.TrimSuffix(function, "_")
}

// mistake converts the error of an evaluation to a Fault.
func (e *Expr) mistake(err error) error {
	if cancelled, ok := errors.AsType[interpreter.EvalCancelledError](err); ok {
		switch cancelled.Cause {
		case interpreter.ContextCancelled: // the caller returns the context's error
		case interpreter.CostLimitExceeded:
			return &Fault{Field: e.field, Reason: "the expression takes too long: use a task for this work"}
		case interpreter.MemoryLimitExceeded:
			return &Fault{Field: e.field, Reason: "the expression creates a value that is too large: use a task for this work"}
		}
	}
	if inner, ok := errors.AsType[*types.Err](err); ok {
		if at := e.ast.NativeRep().SourceInfo().GetStartLocation(inner.NodeID()); at.Line() > 0 {
			return e.at.fault(e.field, at.Line(), at.Column(), e.withAdvice(clip(unwrapped(inner))))
		}
	}
	return &Fault{Field: e.field, Reason: clip(err.Error())}
}

// stepFiles matches a reference to the output files of a step.
var stepFiles = regexp.MustCompile(`\btasks(\.\w+|\[[^]]*\])\.files\b`)

// withAdvice adds the likely fix to the reason for which an evaluation has failed.
func (e *Expr) withAdvice(reason string) string {
	if strings.HasPrefix(reason, "no such key") && stepFiles.MatchString(e.ast.Source().Content()) {
		return reason + ". If this is a file, add it to the outputs of the step that writes it"
	}
	return reason
}

func unwrapped(err *types.Err) string {
	reason := typeNames.Replace(err.String())
	if rest, ok := strings.CutPrefix(reason, "no such overload"); ok {
		return "a value has the wrong type" + rest
	}
	return reason
}

// clip shortens values that are quoted in messages.
func clip(s string) string {
	if len(s) > 300 {
		return strings.ToValidUTF8(s[:300], "") + "…"
	}
	return s
}
