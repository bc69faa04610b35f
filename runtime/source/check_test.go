package source

import (
	"archive/tar"
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/klauspost/compress/gzip"
)

// tarEnd is the length of tar's mark for the end.
const tarEnd = 1024

// member returns a gzip member with entries, without the last bytes of their tar file.
func member(t *testing.T, without int, list ...entry) []byte {
	t.Helper()
	in, err := gzip.NewReader(bytes.NewReader(archive(t, list...)))
	if err != nil {
		t.Fatal(err)
	}
	plain, err := io.ReadAll(in)
	if err != nil {
		t.Fatal(err)
	}
	var b bytes.Buffer
	out := gzip.NewWriter(&b)
	if _, err := out.Write(plain[:len(plain)-without]); err != nil || out.Close() != nil {
		t.Fatal("cannot compress", err)
	}
	return b.Bytes()
}

func TestChecker_agreesWithCheckAboutKnownParts(t *testing.T) {
	job, lib := file("app/job.py", "a = 1"), file(PackageFolder+"lib/a.py", "b = 2")
	long := file("app/"+strings.Repeat("x", 200), "")
	long.Format = tar.FormatGNU // an entry of its own has the name
	for name, c := range map[string]struct {
		head    []byte
		part    entry
		unpacks bool
	}{
		"another version":       {member(t, tarEnd, manifest, file("app/job.py", "a = 2")), lib, false},
		"the same file":         {member(t, tarEnd, manifest, lib), lib, true},
		"a file for the folder": {member(t, tarEnd, manifest, file("app/site-packages", "")), lib, true},
		"no padding":            {member(t, tarEnd+100, manifest, job), lib, true},
		"half of an end":        {member(t, tarEnd/2, manifest, job), lib, true},
		"a name without a file": {member(t, tarEnd+512, manifest, long), lib, true},
		"a part elsewhere":      {member(t, tarEnd, manifest, file("app/b.py", "")), file("app/b.py", ""), true},
	} {
		var checker Checker
		part := member(t, tarEnd, c.part)
		p := Pieces{Head: member(t, tarEnd, manifest, job), Parts: []Part{partOf(part)}}
		if err := checker.Check("shop", &p, bytes.NewReader(part)); err != nil {
			t.Fatal(err)
		}
		p.Head = c.head
		for namespace, unpacks := range map[string]bool{"shop": c.unpacks, "other": true} {
			in := bytes.NewReader(part)
			got := checker.Check(namespace, &p, in)
			if _, want := Check(slices.Concat(c.head, part)); fmt.Sprint(got) != fmt.Sprint(want) || (in.Len() < len(part)) != unpacks {
				t.Errorf("%s in %s: got %v with %d bytes unread, want %v", name, namespace, got, in.Len(), want)
			}
		}
	}
}

func TestChecker_countsKnownPartsTowardsTheLimits(t *testing.T) {
	part := member(t, tarEnd, file(PackageFolder+"a.py", ""))
	p := Pieces{Head: member(t, tarEnd, manifest, file("app/job.py", "")), Parts: []Part{partOf(part)}}
	for _, full := range []totals{{files: MaxFiles}, {size: MaxUnpacked}} {
		var checker Checker
		if err := checker.Check("shop", &p, bytes.NewReader(part)); err != nil {
			t.Fatal(err)
		}
		for key := range checker.checked {
			checker.checked[key] = full
		}
		in := bytes.NewReader(part)
		if err := checker.Check("shop", &p, in); err != nil || in.Len() > 0 {
			t.Errorf("%+v: the whole archive was not checked: %v", full, err)
		}
	}
}
