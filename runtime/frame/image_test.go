package frame

import (
	"errors"
	"reflect"
	"testing"

	"github.com/windrow-dev/windrow/internal/peakmem"
)

func someImage() *Image {
	return &Image{
		Initialized: true, Size: 64 * ImagePage, Clock: 5e9, Globals: []uint64{66560, 1 << 63},
		Parts: []Part{{0, 2 * ImagePage}, {2 * ImagePage, 3 * ImagePage}, {9 * ImagePage, 64 * ImagePage}},
	}
}

func TestImage_survivesEncoding(t *testing.T) {
	for _, m := range []*Image{{}, {Base: true, Size: ImagePage}, someImage()} {
		if got, err := DecodeImage(m.Append(nil)); err != nil || !reflect.DeepEqual(got, m) {
			t.Errorf("%+v became %+v, %v", m, got, err)
		}
	}
	if n := someImage().Bytes(); n != 58*ImagePage {
		t.Errorf("%d bytes", n)
	}
}

func TestImage_refusesPartsOutsideTheMemory(t *testing.T) {
	for name, change := range map[string]func(*Image){
		"after the end": func(m *Image) { m.Parts[2].End += ImagePage },
		"starts there":  func(m *Image) { m.Parts[2] = Part{65 * ImagePage, 66 * ImagePage} },
		"empty":         func(m *Image) { m.Parts[1].End = m.Parts[1].Start },
		"odd size":      func(m *Image) { m.Size-- },
		"huge":          func(m *Image) { m.Size = 1 << 40 },
		"many parts":    func(m *Image) { m.Parts = make([]Part, MaxParts+1) },
		"many globals":  func(m *Image) { m.Globals = make([]uint64, maxGlobals+1) },
	} {
		m := someImage()
		change(m)
		if got, err := DecodeImage(m.Append(nil)); !errors.Is(err, ErrProtocol) {
			t.Errorf("%s: %+v, %v", name, got, err)
		}
	}
}

func FuzzImage(f *testing.F) {
	f.Add(someImage().Append(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		peakmem.Check(t, 1<<20+16*int64(len(b)), func() { _, _ = DecodeImage(b) })
		m, err := DecodeImage(b)
		if err != nil {
			return
		}
		at := int64(0)
		for _, p := range m.Parts {
			if p.Start < at || p.End <= p.Start || p.End > m.Size {
				t.Fatalf("%+v", m)
			}
			at = p.End
		}
		if again, err := DecodeImage(m.Append(nil)); err != nil || !reflect.DeepEqual(again, m) {
			t.Fatalf("%+v became %+v, %v", m, again, err)
		}
	})
}
