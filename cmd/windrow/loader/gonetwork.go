package loader

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// goPackage is a package that a Go module links, as go list describes it.
type goPackage struct {
	ImportPath, Dir string
	Standard        bool
	GoFiles         []string
}

// goPackages lists the main package last.
type goPackages []goPackage

func decodeGoPackages(text string) (goPackages, error) {
	var all goPackages
	for d := json.NewDecoder(strings.NewReader(text)); d.More(); {
		var p goPackage
		if err := d.Decode(&p); err != nil {
			return nil, fmt.Errorf("read the output of go list: %w", err)
		}
		all = append(all, p)
	}
	return all, nil
}

func (all goPackages) has(path string) bool {
	return slices.ContainsFunc(all, func(p goPackage) bool { return p.ImportPath == path })
}

// writeHTTPOverlay returns a file for go build -overlay that adds an import of nethttp to the main package.
func (all goPackages) writeHTTPOverlay(dir string) (string, error) {
	source, overlay := filepath.Join(dir, "nethttp.txt"), filepath.Join(dir, "overlay.json")
	added := filepath.Join(all[len(all)-1].Dir, "windrow_nethttp.go")
	text, err := json.Marshal(map[string]any{"Replace": map[string]string{added: source}})
	code := fmt.Appendf(nil, "package main\n\nimport _ %q\n", guestPackage+"/nethttp")
	return overlay, errors.Join(err, os.WriteFile(source, code, 0o600), os.WriteFile(overlay, text, 0o600))
}

var ownDialer = regexp.MustCompile(`\b(net|tls|smtp)\.Dial|\bsmtp\.SendMail\(|\bhttp\.Transport\{`)

// warnOfDialers names the packages that may dial past the task's connections. At run time, that cannot be noticed for an IP address.
func (all goPackages) warnOfDialers(w io.Writer) {
	var names []string
	for _, p := range all {
		dials := func(file string) bool {
			text, _ := os.ReadFile(filepath.Join(p.Dir, file)) // the compiler reports a missing file
			return ownDialer.Match(text)
		}
		if !p.Standard && !strings.HasPrefix(p.ImportPath, guestPackage) && slices.ContainsFunc(p.GoFiles, dials) {
			names = append(names, p.ImportPath)
		}
	}
	switch {
	case !all.has(guestPackage) && (len(names) > 0 || all.has("net/http")):
		fmt.Fprintln(w, "warning: without the Go SDK, a module has no network, and every server will seem to be down")
	case len(names) > 0:
		fmt.Fprintf(w, "warning: %s can open connections directly: make sure to pass ctx.DialContext, or every server will seem to be down\n",
			strings.Join(names, ", "))
	}
}
