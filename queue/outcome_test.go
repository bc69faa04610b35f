package queue

import (
	"reflect"
	"testing"
)

func FuzzDecodeRecord(f *testing.F) {
	f.Add((&OpaqueRecord{Data: []byte("data"), Blob: "a", Code: []string{"b", "c"}}).Append(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		if r, err := DecodeRecord(b); err == nil {
			if again, err := DecodeRecord(r.Append(nil)); err != nil || !reflect.DeepEqual(r, again) {
				t.Errorf("%+v became %+v: %v", r, again, err)
			}
		}
	})
}
