package formats

import (
	"cmp"
	"fmt"
	"go/types"
	"reflect"
	"strings"
)

// shapes collects the facts about Go types in one encoding.
type shapes struct {
	json  bool // otherwise, the encoding is that of internal/codec
	facts facts
	seen  map[string]bool
	// declared returns the complete scope of a package. Its export data lacks private constants.
	declared func(*types.Package) *types.Scope
}

// shapeOf returns the short form of a type, and adds the facts about the named types in it.
func (s *shapes) shapeOf(typ types.Type) string {
	switch t := types.Unalias(typ).(type) {
	case *types.Named:
		return s.named(t)
	case *types.Pointer:
		return "*" + s.shapeOf(t.Elem())
	case *types.Slice:
		return "[]" + s.shapeOf(t.Elem())
	case *types.Array:
		return fmt.Sprintf("[%d]%s", t.Len(), s.shapeOf(t.Elem()))
	case *types.Map:
		return "map[" + s.shapeOf(t.Key()) + "]" + s.shapeOf(t.Elem())
	case *types.Struct:
		return "{" + strings.Join(s.fieldsOf(t), "; ") + "}"
	case *types.Basic:
		return types.Typ[types.Default(t).(*types.Basic).Kind()].Name() // uint8 and byte are the same
	}
	return "any"
}

// addUse adds the facts about an encoded value. A struct without a name gets that of the function that encodes it.
func (s *shapes) addUse(u use) {
	s.shapeOf(u.typ)
	typ := u.typ
	if pointer, ok := typ.(*types.Pointer); ok {
		typ = pointer.Elem()
	}
	if fields, ok := typ.(*types.Struct); ok {
		for _, field := range s.fieldsOf(fields) {
			s.facts.add("%s.%s() %s", packageOf(u), u.caller.Name(), field)
		}
	}
}

func (s *shapes) named(t *types.Named) string {
	for argument := range t.TypeArgs().Types() {
		s.shapeOf(argument)
	}
	t = t.Origin()
	p := t.Obj().Pkg()
	if p == nil || types.IsInterface(t) {
		return "any"
	}
	path, ours := strings.CutPrefix(p.Path(), modulePath)
	name := path + "." + t.Obj().Name()
	describedElsewhere := s.json && (!ours || path == "sdk/wire") // by its library, or with the HTTP API
	if describedElsewhere || s.seen[name] {
		return name
	}
	s.seen[name] = true

	if fields, ok := t.Underlying().(*types.Struct); ok {
		for _, field := range s.fieldsOf(fields) {
			s.facts.add("%s %s", name, field)
		}
		return name
	}
	s.facts.add("%s is %s", name, s.shapeOf(t.Underlying()))
	if ours {
		s.addConstants(name, t)
	}
	return name
}

// addConstants adds the values of an enumeration.
func (s *shapes) addConstants(name string, t *types.Named) {
	scope := s.declared(t.Obj().Pkg())
	for _, member := range scope.Names() {
		if c, ok := scope.Lookup(member).(*types.Const); ok && c.Type().String() == t.String() {
			s.facts.add("%s = %s (%s)", name, c.Val().ExactString(), member)
		}
	}
}

// fieldsOf describes the encoded fields. JSON identifies a field by its name, and the codec by its position.
func (s *shapes) fieldsOf(t *types.Struct) (fields []string) {
	for i := range t.NumFields() {
		field, tags := t.Field(i), reflect.StructTag(t.Tag(i))
		jsonName, _, _ := strings.Cut(tags.Get("json"), ",")
		switch {
		case !s.json && tags.Get("codec") != "-":
			text := fmt.Sprintf("%02d %s %s %s", len(fields), field.Name(), s.shapeOf(field.Type()), tags.Get("codec"))
			fields = append(fields, strings.TrimSpace(text))
		case s.json && jsonName != "-" && (field.Exported() || field.Embedded()):
			fields = append(fields, fmt.Sprintf("%q %s", cmp.Or(jsonName, field.Name()), s.shapeOf(field.Type())))
		}
	}
	return fields
}
