package source

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"regexp"
	"slices"

	"github.com/klauspost/compress/gzip"
)

// MaxParts limits the parts of an archive.
const MaxParts = 256

// Part describes a gzip member with the files of one installed package. Its bytes depend on nothing
// else, so all archives with that package have the same part.
type Part struct {
	Digest string `json:"digest"` // "sha256:…"
	Size   int64  `json:"size"`   // in bytes
}

func partOf(b []byte) Part { return Part{fmt.Sprintf("sha256:%x", sha256.Sum256(b)), int64(len(b))} }

var digestPattern = regexp.MustCompile(`^sha256:[0-9a-f]+$`)

// checkParts checks the list of parts in a manifest.
func checkParts(parts []Part) error {
	if len(parts) > MaxParts {
		return fmt.Errorf("there are more than %d parts", MaxParts)
	}
	total := int64(0)
	for i, p := range parts {
		repeated := slices.ContainsFunc(parts[:i], func(other Part) bool { return other.Digest == p.Digest })
		if len(p.Digest) != len("sha256:")+2*sha256.Size || !digestPattern.MatchString(p.Digest) || p.Size <= 0 || repeated {
			return fmt.Errorf("part %d needs a size and a digest of its own", i)
		}
		total += min(p.Size, MaxCompressed+1)
		if total > MaxCompressed {
			return errCompressed
		}
	}
	return nil
}

// Pieces is a source archive that is cut before each of its parts. It can lack some of them.
type Pieces struct {
	// Head has the manifest and the user's files. Its digest is that of the module, because the manifest lists the parts.
	Head  []byte
	Parts []Part
	// Present contains the bytes of parts by their digests.
	Present map[string][]byte
}

// Split cuts an upload into its pieces. It checks the digests of the parts, but no files. Other data than
// a source archive with parts is only a head.
func Split(b []byte) (Pieces, error) {
	m, err := ReadManifest(bytes.NewReader(b))
	if err != nil || len(m.Parts) == 0 {
		return Pieces{Head: b}, nil //nolint:nilerr // the check of the head says what is wrong
	}
	in := bytes.NewReader(b)
	gz, err := gzip.NewReader(in)
	if err != nil {
		return Pieces{}, errNoArchive
	}
	gz.Multistream(false)
	switch n, err := io.Copy(io.Discard, io.LimitReader(gz, MaxUnpacked+1)); {
	case err != nil:
		return Pieces{}, fmt.Errorf("source archive: %w", err)
	case n > MaxUnpacked:
		return Pieces{}, errUnpacked
	}
	p := Pieces{Head: b[:len(b)-in.Len()], Parts: m.Parts, Present: map[string][]byte{}}
	rest := b[len(p.Head):]
	for _, part := range p.Parts {
		if part.Size <= int64(len(rest)) && partOf(rest[:part.Size]) == part {
			p.Present[part.Digest], rest = rest[:part.Size], rest[part.Size:]
		}
	}
	if len(rest) > 0 {
		return Pieces{}, fmt.Errorf("source archive: its last %d bytes are not parts that its manifest lists", len(rest))
	}
	return p, nil
}

// Size returns the length of the archive with all its parts, in bytes.
func (p *Pieces) Size() int64 {
	size := int64(len(p.Head))
	for _, part := range p.Parts {
		size += part.Size
	}
	return size
}

// With returns the archive with only those parts whose digests are given.
func (p *Pieces) With(digests []string) []byte {
	b := slices.Clone(p.Head)
	for _, part := range p.Parts {
		if slices.Contains(digests, part.Digest) {
			b = append(b, p.Present[part.Digest]...)
		}
	}
	return b
}
