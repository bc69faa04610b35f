package sharedfiles

import (
	"bytes"
	"io"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestListing_agreesWithApplyingEachChange(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var list Listing
		layers, want := map[string][]byte{}, map[string]string{}
		for i := range rapid.IntRange(0, 12).Draw(t, "changes") {
			name := "/" + strings.Join(rapid.SliceOfN(rapid.SampledFrom([]string{"a", "b"}), 1, 3).Draw(t, "path"), "/")
			kind, content := rapid.IntRange(0, 2).Draw(t, "kind"), strings.Repeat("\n", i)
			c := Change{Path: name, Folder: kind == 1, Deleted: kind == 2}
			maps.DeleteFunc(want, func(other, _ string) bool {
				return other == name || !c.Folder && strings.HasPrefix(other, name+"/") || !c.Deleted && strings.HasPrefix(name, other+"/")
			})
			if kind == 0 {
				c.Size, want[name] = int64(i), content
			}
			digest := path.Join("layer", content)
			layers[digest] = append(c.Line(), content[:c.Size]...)
			if err := list.Add(digest, bytes.NewReader(layers[digest])); err != nil {
				t.Fatal(err)
			}
		}
		got := map[string]string{}
		for _, f := range list.Files() {
			got[f.Path] = string(layers[f.Layer][f.Offset:][:f.Size])
		}
		if !maps.Equal(got, want) {
			t.Fatalf("got %q, want %q", got, want)
		}
	})
}

func TestCheck_refusesInvalidLayers(t *testing.T) {
	tooMany := slices.Repeat([]byte(`{"path":"/a"}`+"\n"), MaxChanges+1)
	for _, layer := range []string{
		`{"path":"/a"}`, "x\n", `{"path":"a"}` + "\n", `{"path":"/"}` + "\n", `{"path":"/a/../b"}` + "\n", `{"path":"/a","size":-1}` + "\n",
		`{"path":"/a","size":2}` + "\nx", strings.Repeat(" ", maxLine) + "\n", string(tooMany),
	} {
		if Check(strings.NewReader(layer)) == nil {
			t.Errorf("accepted %.50q", layer)
		}
	}
	if err := Check(io.LimitReader(bytes.NewReader(tooMany), int64(len(tooMany)/(MaxChanges+1)*MaxChanges))); err != nil {
		t.Error(err)
	}
}
