package api

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// TestBodies_rejectRepeatedAndWronglyCasedKeys tries every field of every request body, at every depth.
func TestBodies_rejectRepeatedAndWronglyCasedKeys(t *testing.T) {
	seen := map[reflect.Type]bool{}
	var visit func(typ reflect.Type)
	visit = func(typ reflect.Type) {
		if seen[typ] {
			return
		}
		seen[typ] = true
		switch typ.Kind() {
		case reflect.Pointer, reflect.Slice, reflect.Map:
			visit(typ.Elem())
		case reflect.Struct:
			for _, f := range wire.FieldsOf(typ) {
				if f.Excluded {
					continue
				}
				for body, want := range map[string]string{
					fmt.Sprintf(`{%q:null,%[1]q:null}`, f.Key):       "is set twice",
					fmt.Sprintf(`{%q:null}`, strings.ToUpper(f.Key)): "did you mean",
				} {
					if err := wire.Decode([]byte(body), reflect.New(typ).Interface()); err == nil || !strings.Contains(err.Error(), want) {
						t.Errorf("%s as a %s: got %v, want %q", body, typ, err, want)
					}
				}
				visit(f.Type)
			}
		default:
		}
	}
	for _, e := range (&Server{}).endpoints() {
		if e.Body != nil && e.Body.JSON != nil {
			visit(e.Body.JSON)
		}
	}
	if !seen[reflect.TypeFor[wire.Retry]()] {
		t.Error("nested types were not visited")
	}
}
