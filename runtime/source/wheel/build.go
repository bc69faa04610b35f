package wheel

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"time"
)

//go:embed scripts recipes
var tools embed.FS

// Build builds a wheel from a source archive, and adds it to the cache. pkg is a requirement, such as regex==2026.12.23,
// or the path of an archive. The build runs the package's code on this machine. log receives its output.
func (s Store) Build(ctx context.Context, pkg string, log io.Writer) (file File, err error) {
	if runtime.GOOS != "linux" {
		return file, errors.New("building a wheel needs Linux: build it there, and copy it into " + s.built())
	}
	if s.Cache, err = filepath.Abs(s.Cache); err != nil {
		return file, err
	}
	if err := os.MkdirAll(s.built(), 0o700); err != nil {
		return file, err
	}
	tmp, err := os.MkdirTemp(s.Cache, "tmp-")
	if err != nil {
		return file, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(tmp)) }()
	if err := os.CopyFS(tmp, tools); err != nil {
		return file, err
	}
	cmd := exec.CommandContext(ctx, "bash", filepath.Join(tmp, "scripts", "build.sh"), s.Cache, absoluteIfFile(pkg), filepath.Join(tmp, "out"))
	cmd.Dir = tmp
	cmd.Stdout = log
	cmd.Stderr = log
	cmd.WaitDelay = time.Second
	cmd.Env = append(os.Environ(), "NUMPY_WHEEL="+s.numpy())
	if err := cmd.Run(); err != nil {
		return file, errors.Join(ctx.Err(), fmt.Errorf("build %s: %w", pkg, err))
	}
	made := list(filepath.Join(tmp, "out"))
	if len(made) != 1 {
		return file, fmt.Errorf("the build of %s has not produced a wheel for %s", pkg, Platform)
	}
	file = made[0]
	file.Path = filepath.Join(s.built(), filepath.Base(file.Path))
	return file, os.Rename(made[0].Path, file.Path)
}

// numpy returns the path of the newest numpy, whose headers other packages need, or "".
func (s Store) numpy() string {
	files := s.List()
	if i := slices.IndexFunc(files, func(f File) bool { return f.Name == "numpy" }); i >= 0 {
		return absoluteIfFile(files[i].Path)
	}
	return ""
}

// absoluteIfFile returns the absolute path of a file, and other texts unchanged.
func absoluteIfFile(name string) string {
	if info, err := os.Stat(name); err == nil && info.Mode().IsRegular() {
		if path, err := filepath.Abs(name); err == nil {
			return path
		}
	}
	return name
}
