package host

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"

	"github.com/klauspost/compress/zstd"

	"github.com/windrow-dev/windrow/runtime/frame"
)

// Two compile children prepare a language runtime (see rewritten.go), and what each writes is the same on most machines.
// So a release contains it, in a zip archive with a folder for each step and input:
//
//	rewrite/DIGEST/    the rewritten Wasm and its data
//	rewritten/DIGEST/  the outline and the machine code
//
// No guest has run by then, so the archive cannot contain a memory image, or the hash seed in it.

// Precompile writes the archive for Config.Precompiled, with the runtimes of the given languages. Its bytes depend only on
// the program, the operating system and the features of the processor.
func (h *Host) Precompile(w io.Writer, names []string) error {
	archive := zip.NewWriter(w)
	archive.RegisterCompressor(zstd.ZipMethodWinZip, zstd.ZipCompressor(zstd.WithEncoderLevel(zstd.SpeedBestCompression), zstd.WithEncoderConcurrency(1)))
	for _, name := range names {
		if err := h.compiler.inTemporary(func(tmp string) error { return h.compiler.precompile(archive, name, tmp) }); err != nil {
			return fmt.Errorf("precompile %s: %w", name, err)
		}
	}
	return archive.Close()
}

// precompile adds both steps for a language to an archive. tmp is an empty directory.
func (c *compiler) precompile(archive *zip.Writer, name, tmp string) error {
	l, err := c.h.cfg.Language(name)
	if err != nil {
		return err
	}
	wasm, err := l.Wasm()
	if err != nil {
		return err
	}
	input := filepath.Join(tmp, "input")
	if err := os.WriteFile(input, wasm, 0o600); err != nil {
		return err
	}
	for _, step := range []string{frame.ArgRewrite, frame.ArgRewritten} {
		folder, err := precompiledFolder(input, step)
		if err != nil {
			return err
		}
		out := filepath.Join(tmp, step)
		if err := os.Mkdir(out, 0o700); err != nil {
			return err
		}
		if err := c.fill(input, out, frame.ArgLanguage, step); err != nil {
			return err
		}
		if err := addFolder(archive, folder, os.DirFS(out)); err != nil {
			return err
		}
		input = filepath.Join(out, frame.WasmFile)
	}
	return nil
}

func precompiledFolder(input, step string) (string, error) {
	digest, err := copyFile(io.Discard, input)
	return path.Join(step, digest), err
}

// addFolder adds files to an archive, without their times and modes.
func addFolder(archive *zip.Writer, folder string, files fs.FS) error {
	return fs.WalkDir(files, ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		content, err := fs.ReadFile(files, name)
		if err != nil {
			return err
		}
		w, err := archive.CreateHeader(&zip.FileHeader{Name: path.Join(folder, name), Method: zstd.ZipMethodWinZip})
		if err != nil {
			return err
		}
		_, err = w.Write(content)
		return err
	})
}

// unpackOrFill is like fill, but needs no compile child if Config.Precompiled has a result that works on this machine.
// kind is frame.ArgLanguage or frame.ArgLibrary, and step is frame.ArgRewrite or frame.ArgRewritten.
func (c *compiler) unpackOrFill(file, tmp, kind, step string) error {
	if kind == frame.ArgLanguage && len(c.h.cfg.Precompiled) > 0 {
		err := c.unpackPrecompiled(file, tmp, step)
		if err == nil {
			return nil
		}
		c.h.log.Info("compiling a language runtime, because the precompiled code does not fit", "reason", err)
		if err := errors.Join(os.RemoveAll(tmp), os.Mkdir(tmp, 0o700)); err != nil {
			return err
		}
	}
	return c.fill(file, tmp, kind, step)
}

// unpackPrecompiled writes the result of a step to an empty directory.
func (c *compiler) unpackPrecompiled(input, dir, step string) error {
	archive, err := zip.NewReader(bytes.NewReader(c.h.cfg.Precompiled), int64(len(c.h.cfg.Precompiled)))
	if err != nil {
		return err
	}
	archive.RegisterDecompressor(zstd.ZipMethodWinZip, zstd.ZipDecompressor())
	folder, err := precompiledFolder(input, step)
	if err != nil {
		return err
	}
	files, _ := fs.Sub(archive, folder) // the name is valid
	if _, err := fs.Stat(files, "."); err != nil {
		return errors.New("the runtime is from another release")
	}
	if err := os.CopyFS(dir, files); err != nil {
		return err
	}
	if err := seal(dir); err != nil {
		return err
	}
	if step == frame.ArgRewritten {
		return c.tryRuntime(dir)
	}
	return nil
}

// tryRuntime lets a sandbox load the machine code of a language runtime. As for all cached code, it verifies the checksum,
// and that the code is for this engine, this processor and its kind of memory.
func (c *compiler) tryRuntime(dir string) error {
	return c.withChild(&imageBuild{code: dir, within: compileWithin}, func(p *proc) error {
		if _, err := p.toChild.Write(importLoad()); err != nil {
			return err
		}
		kind, body, err := frame.NewReader(p.fromChild, true).Next(frame.SoftFrame)
		if err == nil && kind != frame.KindReady {
			return refusal(text([]byte(frame.DecodeFailed(body))))
		}
		return err
	})
}
