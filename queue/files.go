package queue

import (
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/windrow-dev/windrow/internal/codec"
)

const (
	// FileFolder is the folder in which a task finds its files and leaves its outputs.
	FileFolder = "/tmp/"
	// StdinFile is the name of the file that a command also receives as its stdin.
	StdinFile = "stdin"
)

// File is a blob with a name, which is relative to FileFolder.
type File struct {
	Name, Digest string
	Size         int64 // in bytes; only outputs have it
}

// Artifacts is what an attempt leaves besides its result. The state machine stores it with the finished task.
type Artifacts struct {
	// Stdout, ExitCode and Aborted are set only for commands.
	Stdout     StdoutForm
	StdoutData []byte // for StdoutOwn, unless that is larger than MaxInlineStdout
	StdoutBlob string // otherwise, its digest
	ExitCode   int32
	Aborted    bool // the command has no exit code, for example after a trap
	// Files lists the outputs of a successful attempt, ordered by name.
	Files []File
}

// Exited reports whether there is an exit code.
func (a *Artifacts) Exited() bool { return a.Stdout != NoCommand && !a.Aborted }

// DropStdout forgets the stdout of a command, but not its exit code.
func (a *Artifacts) DropStdout() {
	if a.Stdout != NoCommand {
		a.Stdout, a.StdoutData, a.StdoutBlob = StdoutDropped, nil, ""
	}
}

// Blobs returns the digests of the files and of stdout.
func (a *Artifacts) Blobs() []string {
	digests := DigestsOf(a.Files)
	if a.StdoutBlob != "" {
		digests = append(digests, a.StdoutBlob)
	}
	return digests
}

// size returns an upper bound for the encoded size.
func (a *Artifacts) size() int {
	n := len(a.StdoutData) + len(a.StdoutBlob)
	for _, f := range a.Files {
		n += 16 + len(f.Name) + len(f.Digest)
	}
	return n
}

// SharedFiles describes the files that the tasks of a run have in common.
type SharedFiles struct {
	// Inputs lists the files with which the run was started.
	Inputs []File
	// Layers lists the digests of the attempts' changes, oldest first. See package sharedfiles.
	Layers []string
}

// DigestsOf returns the digests of files, in the same order.
func DigestsOf(files []File) (digests []string) {
	for _, f := range files {
		digests = append(digests, f.Digest)
	}
	return digests
}

// SortedFiles converts digests by name to a list that is ordered by name.
func SortedFiles(digests map[string]string) (files []File) {
	for _, name := range slices.Sorted(maps.Keys(digests)) {
		files = append(files, File{Name: name, Digest: digests[name]})
	}
	return files
}

// ParseFiles decodes Payload.Files.
func ParseFiles(b []byte) ([]File, error) {
	if b == nil {
		return nil, nil
	}
	var digests map[string]string
	if err := json.Unmarshal(b, &digests); err != nil {
		return nil, fmt.Errorf("%w: files: %w", codec.ErrDamaged, err)
	}
	return SortedFiles(digests), nil
}

// CheckFileName returns an error unless a name stays inside its folder, and can be shown and saved safely.
func CheckFileName(name string) error {
	isUnsafe := func(r rune) bool { return r == '\\' || unicode.IsControl(r) }
	switch {
	case name == "" || path.Clean("/"+name) != "/"+name:
		return fmt.Errorf(`%.80q is not a valid file name: use a relative path without "." and "..", such as "in.svg" for /tmp/in.svg`, name)
	case len(name) > MaxFileName:
		return fmt.Errorf("the file name %.40q… is longer than %d bytes", name, MaxFileName)
	case !utf8.ValidString(name) || strings.ContainsFunc(name, isUnsafe):
		return fmt.Errorf("%.80q is not a valid file name: use UTF-8 without backslashes and control characters", name)
	}
	return nil
}

// CheckFiles returns an error if files with these names cannot exist together.
func CheckFiles(digests map[string]string) error {
	if len(digests) > MaxFiles {
		return fmt.Errorf("has %d files; the limit is %d: pack them into an archive", len(digests), MaxFiles)
	}
	for _, f := range SortedFiles(digests) {
		if err := CheckFileName(f.Name); err != nil {
			return err
		}
		for folder := path.Dir(f.Name); folder != "."; folder = path.Dir(folder) {
			if _, isFile := digests[folder]; isFile {
				return fmt.Errorf("%q is both a file and the folder of %q: rename one of them", folder, f.Name)
			}
		}
	}
	return nil
}

// CheckOutputs returns an error if an entry is neither a file name nor a pattern.
func CheckOutputs(outputs []string) error {
	for _, output := range outputs {
		if err := CheckFileName(output); err != nil {
			return err
		}
		if strings.Contains(output, "**") {
			return fmt.Errorf(`%q: "**" is not supported: name a folder to keep everything in it`, output)
		}
	}
	return nil
}

// IsPattern reports whether an output has wildcards. Unlike a name, a pattern need not match anything.
func IsPattern(output string) bool { return strings.ContainsAny(output, "*?") }

// OutputMatches reports whether an output selects a file, or a folder above it.
func OutputMatches(output, name string) bool {
	pattern := strings.ReplaceAll(output, "[", `\[`)                     // brackets are common in names, so they are no wildcards
	matches, _ := path.Match(pattern, firstParts(name, depthOf(output))) // no wildcard matches a slash
	return matches
}

// OutputReaches reports whether an output can select anything in a folder.
func OutputReaches(output, folder string) bool {
	return OutputMatches(firstParts(output, depthOf(folder)), folder)
}

func depthOf(name string) int { return strings.Count(name, "/") + 1 }

// firstParts returns the first n parts of a path, or all if it has fewer.
func firstParts(name string, n int) string {
	for i := range len(name) {
		if name[i] == '/' {
			n--
		}
		if n == 0 {
			return name[:i]
		}
	}
	return name
}
