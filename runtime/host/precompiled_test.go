package host

import (
	"archive/zip"
	"bytes"
	"io/fs"
	"path"
	"slices"
	"testing"

	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/runtime/sandbox"
)

func precompiled(t *testing.T, languages ...string) []byte {
	t.Helper()
	var archive bytes.Buffer
	if err := newHost(t, withScripts).Precompile(&archive, languages); err != nil {
		t.Fatal(err)
	}
	return archive.Bytes()
}

func TestPrecompile_isReproducibleAndHasNoImage(t *testing.T) {
	b := precompiled(t, "test")
	if !bytes.Equal(b, precompiled(t, "test")) {
		t.Error("a second archive differs")
	}
	archive, err := zip.NewReader(bytes.NewReader(b), int64(len(b)))
	if err != nil {
		t.Fatal(err)
	}
	code, _ := fs.Glob(archive, frame.ArgRewritten+"/*/wazero-*/*")
	for _, f := range archive.File {
		if !slices.Contains(code, f.Name) && !slices.Contains([]string{frame.WasmFile, frame.InitialFile, frame.ModuleFile}, path.Base(f.Name)) {
			t.Errorf("it contains %s", f.Name)
		}
	}
}

func TestPrecompiled_needsNoCompiler(t *testing.T) {
	h := newHost(t, withScripts, func(c *Config) {
		c.Precompiled, c.ShareCode = precompiled(t, "test"), nil
		c.CompileArgs = []string{"-no-such-flag"}
	})
	state(t, h, program(t, "one"), "one", "few")
}

func TestPrecompiled_isCompiledIfItDoesNotFit(t *testing.T) {
	intact := precompiled(t, "test")
	damaged := bytes.Clone(intact)
	damaged[len(damaged)/2]++
	for name, c := range map[string]struct {
		archive []byte
		skip    []string
	}{
		"another machine": {intact, []string{sandbox.SkipGuardPages}},
		"another runtime": {precompiled(t), nil},
		"damaged":         {damaged, nil},
		"cut off":         {intact[:len(intact)/2], nil},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHost(t, withScripts, func(cfg *Config) {
				cfg.Precompiled, cfg.ShareCode = c.archive, nil
				cfg.SandboxArgs, cfg.CompileArgs = append(cfg.SandboxArgs, c.skip...), append(cfg.CompileArgs, c.skip...)
			})
			state(t, h, program(t, "one"), "one", "few")
		})
	}
}
