package host

import (
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/windrow-dev/windrow/runtime/builtin"
)

var updateBuiltin = flag.Bool("builtin", false, "write the manifest of the built-in tasks")

// TestBuiltin_matchesItsManifest loads the built-in tasks in a sandbox, and compares them with
// their manifest, which nodes read without a sandbox.
func TestBuiltin_matchesItsManifest(t *testing.T) {
	driver, _ := builtin.Driver()
	archive, err := builtin.Archive(driver)
	if err != nil {
		t.Fatal(err)
	}
	m := Module{Name: "windrow", Digest: "builtin", Path: filepath.Join(t.TempDir(), "builtin"), Kind: KindScript, Language: "python"}
	if err := os.WriteFile(m.Path, archive, 0o600); err != nil {
		t.Fatal(err)
	}
	h := newLanguageHost(t)
	if err := h.Compile(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	raw, err := h.Describe(t.Context(), m)
	if err != nil {
		t.Fatal(err)
	}
	is := *builtin.Read()
	want := builtin.Manifest{Revision: is.Revision}
	if err := json.Unmarshal(raw, &want); err != nil {
		t.Fatal(err)
	}
	if want.Sources, err = builtin.Sources(); err != nil {
		t.Fatal(err)
	}
	for i := range is.Tasks { // without the white space of the file
		for _, text := range []*json.RawMessage{&is.Tasks[i].Params, &is.Tasks[i].Result, &is.Tasks[i].Defaults} {
			*text = compact(t, *text)
		}
	}
	if *updateBuiltin && !reflect.DeepEqual(is, want) {
		want.Revision++
		text, err := json.MarshalIndent(&want, "", " ")
		if err == nil {
			err = os.WriteFile("../builtin/manifest.json", append(text, '\n'), 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
		return
	}
	if !reflect.DeepEqual(is, want) {
		t.Error("runtime/builtin/manifest.json is out of date: run go test ./runtime/host -run TestBuiltin -builtin")
	}
}

func compact(t *testing.T, text json.RawMessage) json.RawMessage {
	t.Helper()
	if text == nil {
		return nil
	}
	out, err := json.Marshal(text)
	if err != nil {
		t.Fatal(err)
	}
	return out
}
