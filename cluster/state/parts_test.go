package state

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// inside returns a field of a part of the machine, although it belongs to another package.
func inside(part any, field string) reflect.Value {
	return reflect.ValueOf(part).Elem().FieldByName(field)
}

// notState lists the fields of the parts that a restart may change: links to the machine, limits,
// positions in heaps, and what is only needed for writing and shrinking.
var notState = []string{"entry", "quotas", "outboxes", "nextJob", "addJob", "Limit", "place", "peak", "dirty", "owner", "owners"}

// describe shows a value with everything that it points to, in a fixed order.
func describe(v reflect.Value) string {
	var items []string
	switch v.Kind() {
	case reflect.Pointer:
		if v.IsNil() {
			return "nil"
		}
		return describe(v.Elem())
	case reflect.Struct:
		if strings.HasPrefix(v.Type().Name(), "Heap[") { // its items are in a map, too
			return fmt.Sprint(v.Field(0).Len(), " in a heap")
		}
		if v.Type().Name() == "Document" {
			return fmt.Sprint("version ", v.FieldByName("Version"))
		}
		for i := range v.NumField() {
			if name := v.Type().Field(i).Name; !slices.Contains(notState, name) {
				items = append(items, name+":"+describe(v.Field(i)))
			}
		}
	case reflect.Map:
		for key, value := range v.Seq2() {
			items = append(items, "\n"+describe(key)+"="+describe(value))
		}
		slices.Sort(items)
	case reflect.Slice:
		for _, item := range v.Seq2() {
			items = append(items, describe(item))
		}
	default:
		return fmt.Sprint(v)
	}
	return "{" + strings.Join(items, " ") + "}"
}

// partsOf describes the memory of the parts that are packages of their own.
func partsOf(m *Machine, b *strings.Builder) {
	for _, part := range []any{&m.assets, &m.audit, &m.blobs, &m.hooks, &m.keyValues, &m.lost, &m.throttles, m.quotas} {
		fmt.Fprintf(b, "%T %s\n", part, describe(reflect.ValueOf(part)))
	}
	fmt.Fprintf(b, "idempotency keys %s\n", describe(inside(&m.idem, "known")))
	for _, namespace := range []string{"default", "other"} {
		minute, hour := m.History(namespace)
		fmt.Fprintf(b, "history of the minute %x\nof the hour %x\n", minute.Append(nil), hour.Append(nil))
	}
}

// hooksIn returns all webhooks by namespace and name, including those that are being deleted.
func hooksIn(m *Machine) map[string]reflect.Value {
	all := map[string]reflect.Value{}
	for namespace, list := range inside(&m.hooks, "hooks").Seq2() {
		for _, h := range list.Seq2() {
			all[namespace.String()+"/"+h.Elem().FieldByName("name").String()] = h
		}
	}
	return all
}

func TestParts_pointOnlyToEarlierParts(t *testing.T) {
	later := map[reflect.Type]bool{reflect.TypeFor[*Machine](): true, reflect.TypeFor[*parts](): true}
	for _, part := range slices.Backward(slices.Collect(reflect.TypeFor[parts]().Fields())) {
		for field := range part.Type.Fields() {
			if later[field.Type] {
				t.Errorf("%s points to %s: move the code, or report the event through an observer", part.Name, field.Type)
			}
		}
		later[reflect.PointerTo(part.Type)] = true
	}
}
