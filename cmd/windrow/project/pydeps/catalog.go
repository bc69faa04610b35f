package pydeps

import (
	"archive/zip"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/windrow-dev/windrow/runtime/source"
	"github.com/windrow-dev/windrow/runtime/source/wheel"
)

// catalog is Pyodide's list of packages, pyodide-lock.json. It has one version of each, in files beside it.
type catalog struct {
	tool  *installer
	place string

	Info struct {
		ABI string `json:"abi_version"`
	} `json:"info"`
	Packages map[string]catalogEntry `json:"packages"`
}

type catalogEntry struct {
	Version string   `json:"version"`
	File    string   `json:"file_name"`
	SHA256  string   `json:"sha256"`
	Type    string   `json:"package_type"`
	Depends []string `json:"depends"`
}

func openCatalog(ctx context.Context, tool *installer, place string) (*catalog, error) {
	text, err := download(ctx, place)
	if err != nil {
		return nil, err
	}
	c := &catalog{tool: tool, place: place}
	if err := json.Unmarshal(text, c); err != nil {
		return nil, err
	}
	if "pyemscripten_"+c.Info.ABI+"_wasm32" != wheel.Platform {
		return nil, fmt.Errorf("its wheels are not for %s: use the catalog of Pyodide 314", wheel.Platform)
	}
	return c, nil
}

func (c *catalog) fetch(ctx context.Context, name, version string) (*distribution, error) {
	e, ok := c.Packages[name]
	if !ok || e.Type != "package" || version != "" && version != e.Version {
		return nil, nil
	}
	data, err := c.read(ctx, e)
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp(c.tool.tmp, "catalog-")
	if err != nil {
		return nil, err
	}
	file := filepath.Join(dir, filepath.Base(e.File))
	if err := os.WriteFile(file, data, 0o600); err != nil {
		return nil, err
	}
	d, err := c.tool.unpack(ctx, file)
	if err != nil {
		return nil, err
	}
	return d, c.addLibraries(ctx, d, e, map[string]bool{})
}

// addLibraries adds the shared libraries that an entry needs to a package. The installer does not know them.
func (c *catalog) addLibraries(ctx context.Context, d *distribution, e catalogEntry, added map[string]bool) error {
	for _, name := range e.Depends {
		library := c.Packages[name]
		if library.Type != "shared_library" || added[name] {
			continue
		}
		added[name] = true
		data, err := c.read(ctx, library)
		if err != nil {
			return err
		}
		z, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
		if err != nil {
			return fmt.Errorf("read %s: %w", library.File, err)
		}
		folder := path.Base(name) + ".libs"
		if err := os.CopyFS(filepath.Join(d.dir, filepath.Base(folder)), z); err != nil {
			return fmt.Errorf("unpack %s: %w", library.File, err)
		}
		for _, f := range z.File {
			d.add(folder + "/" + f.Name)
		}
		if err := c.addLibraries(ctx, d, library, added); err != nil {
			return err
		}
	}
	return nil
}

// read returns the verified file of an entry.
func (c *catalog) read(ctx context.Context, e catalogEntry) ([]byte, error) {
	place := e.File
	if !isRemote(place) {
		place = c.place[:strings.LastIndexAny(c.place, `/\`)+1] + path.Base(e.File)
	}
	data, err := download(ctx, place)
	if err == nil && fmt.Sprintf("%x", sha256.Sum256(data)) != e.SHA256 {
		err = fmt.Errorf("%s does not have the checksum that the catalog lists", place)
	}
	return data, err
}

func isRemote(place string) bool {
	return strings.HasPrefix(place, "https://") || strings.HasPrefix(place, "http://")
}

// download returns the file at a URL or path.
func download(ctx context.Context, place string) ([]byte, error) {
	if !isRemote(place) {
		return os.ReadFile(place)
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, place, nil)
	if err != nil {
		return nil, err
	}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("download %s: %s", req.URL.Redacted(), res.Status)
	}
	data, err := io.ReadAll(io.LimitReader(res.Body, source.MaxUnpacked+1))
	if len(data) > source.MaxUnpacked {
		return nil, fmt.Errorf("download %s: it is larger than a module can be", req.URL.Redacted())
	}
	return data, err
}

// fileURL returns a path in a form that a line of requirements.txt can contain.
func fileURL(file string) string {
	if abs, err := filepath.Abs(file); err == nil {
		file = abs
	}
	return (&url.URL{Scheme: "file", Path: "/" + strings.TrimPrefix(filepath.ToSlash(file), "/")}).String()
}
