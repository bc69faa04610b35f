package state

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"reflect"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

// enricher sets fields of commands that no accepted command has used yet.
type enricher struct {
	random *rand.Rand
	seen   coverage
	keys   int
}

// enrich returns an entry with some more fields set.
func (e *enricher) enrich(entry []byte, now int64) []byte {
	b, err := command.DecodeBatch(bytes.Clone(entry))
	if err != nil {
		panic(err)
	}
	for _, c := range b.Commands {
		for range 1 + e.random.IntN(3) {
			e.one(reflect.ValueOf(c).Elem(), now)
		}
	}
	richer := entryOf(now, b.Commands...)
	if _, err := command.DecodeBatch(bytes.Clone(richer)); err != nil { // no proposer would send it
		return entry
	}
	return richer
}

// one sets a single field below v that is not covered yet, if there is one.
func (e *enricher) one(v reflect.Value, now int64) {
	var free []reflect.Value
	var visit func(v reflect.Value)
	visit = func(v reflect.Value) {
		switch v.Kind() {
		case reflect.Pointer:
			if !v.IsNil() {
				visit(v.Elem())
			}
		case reflect.Slice:
			for i := range v.Len() {
				visit(v.Index(i))
			}
		case reflect.Struct:
			for i := range v.NumField() {
				f := v.Type().Field(i)
				if !f.IsExported() {
					continue
				}
				if v.Field(i).IsZero() && !e.seen[v.Type().Name()+"."+f.Name] {
					free = append(free, v.Field(i))
				}
				visit(v.Field(i))
			}
		}
	}
	visit(v)
	if len(free) > 0 {
		e.set(free[e.random.IntN(len(free))], now)
	}
}

func (e *enricher) set(v reflect.Value, now int64) {
	e.keys++
	switch x := v.Addr().Interface().(type) {
	case *queue.ID:
		*x = queue.ID{0, 0, 0, 0, 0, 2, 0x70, 0, 0x80, 14: byte(e.keys >> 8), 15: byte(e.keys)}
		return
	case **command.Idempotency:
		*x = &command.Idempotency{Route: "golden", Key: fmt.Sprint(e.keys), Body: [16]byte{1}}
		return
	case *[]byte:
		*x = []byte("1")
		return
	}
	switch v.Kind() {
	case reflect.Bool:
		v.SetBool(true)
	case reflect.String:
		v.SetString("x")
	case reflect.Int64:
		v.SetInt([]int64{1, 1e9, now + 1e9}[e.random.IntN(3)])
	case reflect.Int, reflect.Int32, reflect.Int16, reflect.Int8:
		v.SetInt(1)
	case reflect.Uint, reflect.Uint64, reflect.Uint32, reflect.Uint16, reflect.Uint8:
		v.SetUint(1)
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		e.set(v.Index(0), now)
	case reflect.Struct:
		if v.NumField() > 0 && v.Field(0).CanSet() {
			e.set(v.Field(0), now)
		}
	}
}
