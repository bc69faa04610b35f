package pydeps

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/cmd/windrow/project/fileset"
	"github.com/windrow-dev/windrow/runtime/source"
	"github.com/windrow-dev/windrow/runtime/source/wheel"
)

// Unavailable is a dependency that cannot work in the sandbox. The archive has its Python files, if they can help.
type Unavailable struct {
	Package string `json:"package"`
	// Version is empty if the package has only source archives, and the requirements accept several.
	Version string `json:"version"`
	// Modules lists the top-level names under which programs import it.
	Modules []string `json:"modules"`
	// Reason says why, and what to do. It can follow "NAME cannot work: ".
	Reason string `json:"reason"`
}

// String names the package and the reason.
func (u Unavailable) String() string {
	return strings.TrimSpace(u.Package+" "+u.Version) + " cannot work: " + u.Reason
}

// unavailableFile is the file of an archive that lists its Unavailable packages, if there are any.
const unavailableFile = ".windrow/unavailable.json"

// Installed holds the dependencies of a Python project. Its folder in the cache has it as installedFile, and its files in site.
type Installed struct {
	Unavailable []Unavailable `json:"unavailable"`
	Notes       []string      `json:"notes"` // for each push
	BadPins     []badPin      `json:"bad_pins"`
	// OwnNumpy reports that it has a numpy with our patch.
	OwnNumpy bool `json:"own_numpy"`
	// Packages contains the names in the archive of the files of each package.
	Packages [][]string `json:"packages"`

	dir   string
	Files map[string]string `json:"-"` // paths by their names in the archive
}

// Pack returns lists of its files as parts of an archive. It keeps them in its folder for the next push.
func (site *Installed) Pack(packages [][]string, files map[string]string) (p source.Packed, err error) {
	if len(packages) == 0 {
		return p, nil
	}
	file := filepath.Join(site.dir, fmt.Sprintf("parts-%x", sha256.Sum256(fmt.Append(nil, packages))))
	b, _ := os.ReadFile(file) // it has the parts, and then a line with their list
	if end := bytes.LastIndexByte(b, '\n'); end >= 0 && json.Unmarshal(b[end:], &p.Parts) == nil && len(p.Parts) == len(packages) {
		p.Bytes = b[:end]
		return p, nil
	}
	if p, err = source.Pack(packages, files); err != nil {
		return p, err
	}
	list, err := json.Marshal(p.Parts)
	if err != nil {
		return p, err
	}
	own := file + "-" + rand.Text() // another push can be reading or writing the file
	if err := os.WriteFile(own, slices.Concat(p.Bytes, []byte("\n"), list), 0o600); err != nil {
		return p, err
	}
	return p, os.Rename(own, file)
}

const installedFile = "installed.json"

// Install installs dependencies with the user's uv or pip, or takes them from the cache.
func Install(ctx context.Context, req Requirements, dir string, o Options) (Installed, error) {
	noteUnusedLocks(req, o.Note)
	req, err := req.overridden(o.Override, o.Note)
	if err != nil {
		return Installed{}, err
	}
	cache, err := openCache(o.CacheDir)
	if err != nil {
		return Installed{}, err
	}
	if o.Wheels == (wheel.Store{}) {
		o.Wheels = wheel.DefaultStore()
	}
	s := &supply{options: req.options(), store: o.Wheels, local: o.Wheels.List()}
	key, reusable := req.key(s.local, o)
	earlier := installations(cache, key)
	if reusable && !o.Upgrade && len(earlier) > 0 {
		newest, now := earlier[len(earlier)-1], time.Now()
		touchErr := os.Chtimes(newest, now, now) // first, so that no other push takes it for unused
		if site, err := readInstalled(newest); err == nil {
			return site, touchErr
		}
	}
	tmp, err := os.MkdirTemp(cache, "tmp-")
	if err != nil {
		return Installed{}, err
	}
	defer func() { _ = os.RemoveAll(tmp) }() // otherwise openCache deletes it later
	s.tool = &installer{project: cmp.Or(req.Dir, dir), tmp: tmp, from: req.From, refresh: o.Upgrade}
	if err := s.tool.find(ctx); err != nil {
		return Installed{}, fmt.Errorf("%s has dependencies: %w", req.From, err)
	}
	o.Note("installing the dependencies in " + req.From + " with " + s.tool.name)
	if o.WheelIndex != "" {
		s.index, err = openIndex(ctx, s.tool, o.WheelIndex)
		if err != nil {
			return Installed{}, fmt.Errorf("read the index of wheels: %w", err)
		}
	}
	r, notes, err := resolveAll(ctx, s, req, o)
	if err != nil {
		return Installed{}, err
	}
	result := filepath.Join(tmp, "result")
	if err := writeInstalled(result, r, notes); err != nil {
		return Installed{}, fmt.Errorf("prepare the dependencies: %w", err)
	}
	final := filepath.Join(cache, fmt.Sprintf("%s-%d-%s", key, time.Now().UnixNano(), rand.Text()))
	if err := os.Rename(result, final); err != nil {
		return Installed{}, err
	}
	for _, dir := range earlier {
		removeUnused(dir, replacedAge)
	}
	return readInstalled(final)
}

// installations returns the folders of the cache with the dependencies of a key, oldest first. A new installation never
// takes the place of an old one, because another push can be reading that.
func installations(cache, key string) (dirs []string) {
	list, _ := os.ReadDir(cache) // openCache has read it
	for _, e := range list {
		if strings.HasPrefix(e.Name(), key+"-") {
			dirs = append(dirs, filepath.Join(cache, e.Name()))
		}
	}
	return dirs
}

// removeUnused deletes a folder of the cache unless a push has used it within a time.
func removeUnused(dir string, age time.Duration) {
	if info, err := os.Stat(dir); err != nil || time.Since(info.ModTime()) <= age {
		return
	}
	trash := filepath.Join(filepath.Dir(dir), "tmp-"+rand.Text()) // no push may find a folder that is half deleted
	if os.Rename(dir, trash) == nil {
		_ = os.RemoveAll(trash) // otherwise openCache deletes it later
	}
}

// writeInstalled moves the packages that a resolver has chosen to a folder.
func writeInstalled(dir string, r *resolver, notes []string) error {
	if err := os.MkdirAll(filepath.Join(dir, "site"), 0o700); err != nil {
		return err
	}
	site := Installed{Notes: slices.Concat(notes, r.notes), BadPins: r.badPins()}
	for _, d := range r.sorted() {
		if old := r.wanted[d.name]; old != nil && old.version != d.version {
			reason := "because another package has changed"
			if r.found[old.pin()] == nil {
				reason = "which has no wheel for the sandbox"
			}
			if !old.guessed && NextMajor(old.version) != NextMajor(d.version) {
				reason += ". That is another major version, so run your own tests with it on Python 3.14"
			}
			replaced := cmp.Or(old.knownVersion(), "the required version")
			site.Notes = append(site.Notes, fmt.Sprintf("using %s %s instead of %s, %s", d.name, d.version, replaced, reason))
		}
		files := r.found[d.pin()]
		if files == nil {
			files = d
			a := r.alternatives[d.pin()]
			site.Unavailable = append(site.Unavailable, Unavailable{d.name, d.knownVersion(), d.modules(), whyUnavailable(d, a)})
		} else if library := systemLibraries[d.name]; library != "" {
			site.Unavailable = append(site.Unavailable, Unavailable{d.name, d.knownVersion(), d.modules(), "it loads the system's library " + library})
		} else if d.name == "numpy" && files.local {
			site.OwnNumpy = true
		} else if d.name == "numpy" {
			site.Notes = append(site.Notes, integerNote)
		}
		moved, err := files.move(filepath.Join(dir, "site"))
		if err != nil {
			return err
		}
		if systemLibraries[d.name] != "" { // each import of the module would try its code in vain
			moved = slices.DeleteFunc(moved, func(name string) bool { return !strings.Contains(name, ".dist-info/") })
		}
		site.Packages = append(site.Packages, moved)
	}
	for name, value := range map[string]any{installedFile: site, filepath.Base(unavailableFile): site.Unavailable} {
		text, err := json.Marshal(value)
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, name), text, 0o600)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// systemLibraries lists packages in pure Python that cannot be imported without a library of the operating system.
var systemLibraries = map[string]string{
	"weasyprint": "Pango", "cairocffi": "Cairo", "cairosvg": "Cairo", "python-magic": "libmagic", "pyvips": "libvips", "wand": "MagickWand",
	"pyzbar": "zbar", "pyenchant": "Enchant",
}

// replacements says what to use instead of packages that no build can repair.
var replacements = map[string]string{
	"asyncpg": "use psycopg. SQLAlchemy does so automatically", "mysqlclient": "use pymysql", "grpcio": "use the service's HTTP interface",
	"gevent": "use async def", "uvloop": "use asyncio", "psutil": "the sandbox has no processes to inspect",
}

// whyUnavailable returns the reason for a package without a wheel.
func whyUnavailable(d *distribution, a *alternatives) string {
	const problem = "it has no wheel for the sandbox"
	build := "add --build " + d.name + " to build it on this machine"
	var conflicts []string
	for _, other := range a.conflicts {
		conflicts = append(conflicts, other.pin())
	}
	switch {
	case replacements[d.name] != "":
		return problem + ": " + replacements[d.name]
	case a.needsConsent && len(conflicts) == 0:
		return fmt.Sprintf("%s. Version %s has one, but its results can differ: require that version, or %s", problem, a.advised.version, build)
	case a.advised.version != "":
		opponent := cmp.Or(strings.Join(conflicts, " and "), "your requirements")
		return fmt.Sprintf("%s. Version %s has one, but conflicts with %s: allow that version, or %s", problem, a.advised.version, opponent, build)
	case len(d.files) == 0:
		return problem + ": " + build
	}
	return problem + ": name an index that has one with --wheel-index, or " + build
}

func readInstalled(dir string) (site Installed, err error) {
	text, err := os.ReadFile(filepath.Join(dir, installedFile))
	if err != nil {
		return site, err
	}
	if err := json.Unmarshal(text, &site); err != nil {
		return site, err
	}
	site.dir, site.Files = dir, map[string]string{}
	if len(site.Unavailable) > 0 {
		site.Files[unavailableFile] = filepath.Join(dir, filepath.Base(unavailableFile))
	}
	for _, name := range slices.Concat(site.Packages...) {
		site.Files[name] = filepath.Join(dir, "site", filepath.FromSlash(strings.TrimPrefix(name, fileset.SitePackages)))
	}
	return site, nil
}

// cacheAge is the time after which unused dependencies are deleted from the cache.
const cacheAge = 30 * 24 * time.Hour

// replacedAge is the same time for dependencies that were installed again. No push reads them for that long.
const replacedAge = 15 * time.Minute

// openCache returns the folder of installed dependencies.
func openCache(dir string) (string, error) {
	if dir == "" {
		base, err := os.UserCacheDir()
		if err != nil {
			base = os.TempDir()
		}
		dir = filepath.Join(base, "windrow", "python")
	}
	dir, err := filepath.Abs(dir) // installers run in other folders
	if err != nil {
		return "", err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", err
	}
	list, err := os.ReadDir(dir)
	if err != nil {
		return "", err
	}
	for _, e := range list {
		removeUnused(filepath.Join(dir, e.Name()), cacheAge)
	}
	return dir, nil
}

// key names the dependencies in the cache. Those with files of the project cannot be reused,
// because the files can change.
func (r *Requirements) key(local []wheel.File, o Options) (key string, reusable bool) {
	h := sha256.New()
	fmt.Fprintf(h, "%d %s %q %q %q %q %d\n", 17, pythonVersion, r.Lines, r.Limits, o.Build, o.WheelIndex, r.lock) // increase the number if the result changes
	fmt.Fprintln(h, r.members, r.Framework.Provided, r.Framework.Trimmed)
	if r.own != nil {
		fmt.Fprintln(h, r.own.name)
	}
	for _, f := range local {
		if info, err := os.Stat(f.Path); err == nil {
			fmt.Fprintln(h, info.Name(), info.Size())
		}
	}
	return hex.EncodeToString(h.Sum(nil))[:32], !slices.ContainsFunc(r.Lines, isLocal)
}

// integerNote warns of a numpy without our patch, because larger results are wrong without an error.
const integerNote = "the numpy from the source that you chose has 32-bit integers, which overflow silently above 2,147,483,647: " +
	"use dtype=np.int64, or remove that source to get the numpy that comes with Windrow"
