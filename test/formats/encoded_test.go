package formats

import (
	"go/ast"
	"go/types"
	"slices"

	"golang.org/x/tools/go/packages"
	"golang.org/x/tools/go/types/typeutil"
)

// encoders says which functions encode or decode values. It starts with those of a library, and learns their wrappers.
type encoders struct {
	// arguments has the positions of the encoded arguments, by the function's full name.
	arguments map[string][]int
	// generic has the functions whose type arguments are encoded.
	generic map[string]bool
}

func binaryEncoders() encoders {
	const codec = modulePath + "internal/codec."
	return encoders{
		arguments: map[string][]int{codec + "Encode": {0}, codec + "Append": {1}, codec + "DecodeInto": {1}},
		generic:   map[string]bool{codec + "Decode": true, codec + "DecodeLimited": true},
	}
}

func jsonEncoders() encoders {
	return encoders{
		arguments: map[string][]int{
			"encoding/json.Marshal": {0}, "encoding/json.Unmarshal": {1},
			"(*encoding/json.Encoder).Encode": {0}, "(*encoding/json.Decoder).Decode": {0},
		},
		generic: map[string]bool{},
	}
}

// use is a place that encodes or decodes a type.
type use struct {
	typ    types.Type
	caller *types.Func
}

// findUses returns the types that the packages pass to the encoders, directly or through wrappers.
func (e encoders) findUses(list []*packages.Package) []use {
	for {
		var uses []use
		learned := false
		for _, p := range list {
			for caller, body := range functions(p) {
				for _, value := range e.encodedIn(p.TypesInfo, body) {
					learned = e.learn(caller, value) || learned
					uses = append(uses, use{value.typ, caller})
				}
			}
		}
		if !learned {
			return uses
		}
	}
}

// encodedValue is an argument or a type argument of an encoder.
type encodedValue struct {
	typ      types.Type
	variable types.Object // nil unless the argument is a plain name
}

func (e encoders) encodedIn(info *types.Info, body ast.Node) (values []encodedValue) {
	for node := range ast.Preorder(body) {
		switch node := node.(type) {
		case *ast.Ident:
			if f, ok := info.Uses[node].(*types.Func); ok && e.generic[f.FullName()] {
				for typ := range info.Instances[node].TypeArgs.Types() {
					values = append(values, encodedValue{typ: typ})
				}
			}
		case *ast.CallExpr:
			f, ok := typeutil.Callee(info, node).(*types.Func)
			if !ok {
				continue
			}
			for _, position := range e.arguments[f.FullName()] {
				argument := node.Args[position]
				name, _ := argument.(*ast.Ident)
				values = append(values, encodedValue{info.TypeOf(argument), info.Uses[name]})
			}
		}
	}
	return values
}

// learn adds the caller to the encoders if it passes on a value whose type its own callers choose. It reports whether that is new.
func (e encoders) learn(caller *types.Func, value encodedValue) bool {
	name, signature := caller.FullName(), caller.Signature()
	if signature.TypeParams().Len() > 0 && !e.generic[name] {
		e.generic[name] = true
		return true
	}
	position := slices.IndexFunc(slices.Collect(signature.Params().Variables()), func(v *types.Var) bool { return v == value.variable })
	if position < 0 || !types.IsInterface(value.typ) || slices.Contains(e.arguments[name], position) {
		return false
	}
	e.arguments[name] = append(e.arguments[name], position)
	return true
}

// functions returns the declarations of a package's functions and methods.
func functions(p *packages.Package) map[*types.Func]ast.Node {
	found := map[*types.Func]ast.Node{}
	for _, file := range p.Syntax {
		for _, declaration := range file.Decls {
			if d, ok := declaration.(*ast.FuncDecl); ok {
				f, _ := p.TypesInfo.Defs[d.Name].(*types.Func)
				found[f] = d
			}
		}
	}
	return found
}
