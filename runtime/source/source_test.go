package source

import (
	"archive/tar"
	"bytes"
	"os"
	"path/filepath"
	"reflect"
	"strconv"
	"strings"
	"testing"

	"github.com/klauspost/compress/gzip"
	"github.com/windrow-dev/windrow/internal/peakmem"
)

func TestWrite_isDeterministicAndValid(t *testing.T) {
	dir := t.TempDir()
	files := map[string]string{}
	for _, name := range []string{"job.py", "données.csv", "site-packages/a/" + strings.Repeat("long/", 25) + "name.py"} {
		path := filepath.Join(dir, filepath.Base(name))
		if err := os.WriteFile(path, []byte(name), 0o600); err != nil {
			t.Fatal(err)
		}
		files[name] = path
	}
	want := Manifest{Language: "python", Entry: "job"}
	var first, second bytes.Buffer
	for _, out := range []*bytes.Buffer{&first, &second} {
		if err := Write(out, want, files); err != nil {
			t.Fatal(err)
		}
	}
	if !bytes.Equal(first.Bytes(), second.Bytes()) {
		t.Error("the same files have different bytes")
	}
	if got, err := Check(first.Bytes()); err != nil || !reflect.DeepEqual(got, want) || !Is(first.Bytes()) {
		t.Errorf("got %+v, %v", got, err)
	}
	if list, err := Files(first.Bytes()); err != nil || len(list) != 3 || list[1] != (File{"job.py", 6}) {
		t.Errorf("got %v, %v", list, err)
	}
	if got, err := ReadManifest(&first); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v", got, err)
	}
}

// entry is an entry of a test archive.
type entry struct {
	tar.Header
	text string
}

func file(name, text string) entry { return entry{tar.Header{Name: name}, text} }

var manifest = file(manifestName, `{"language":"python","entry":"job"}`)

func archive(t testing.TB, list ...entry) []byte {
	t.Helper()
	var b bytes.Buffer
	gz := gzip.NewWriter(&b)
	out := tar.NewWriter(gz)
	for _, e := range list {
		e.Size = int64(len(e.text))
		if err := out.WriteHeader(&e.Header); err != nil {
			t.Fatal(err)
		}
		if _, err := out.Write([]byte(e.text)); err != nil {
			t.Fatal(err)
		}
	}
	if err := out.Close(); err != nil {
		t.Fatal(err)
	}
	if err := gz.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func TestCheck_refusesHostileArchives(t *testing.T) {
	job := file("app/job.py", "")
	for want, list := range map[string][]entry{ // part of the error
		"":                       {manifest, job},
		"but gzip data":          {job, manifest},
		"set language and entry": {file(manifestName, `{"language":"python"}`)},
		"not a valid path":       {manifest, file("app/../etc/passwd", "")},
		`"/app/job.py" is not`:   {manifest, file("/app/job.py", "")},
		`"job.py" is not`:        {manifest, file("job.py", "")},
		"app/a\\nb":              {manifest, file("app/a\nb", "")},
		"appears twice":          {manifest, job, job},
		`"app/windrow.json" app`: {manifest, manifest},
		"both a file and":        {manifest, job, file("app/job.py/x", "")},
		`"app/a" appears twice`:  {manifest, file("app/a/x", ""), file("app/a", "")},
		"not a regular file":     {manifest, {Header: tar.Header{Name: "app/link", Typeflag: tar.TypeSymlink, Linkname: "/etc/passwd"}}},
		`"app/hard" is not a`:    {manifest, {Header: tar.Header{Name: "app/hard", Typeflag: tar.TypeLink, Linkname: "app/job.py"}}},
		`"app/null" is not a`:    {manifest, {Header: tar.Header{Name: "app/null", Typeflag: tar.TypeChar}}},
		`"app/dir/" is not a`:    {manifest, {Header: tar.Header{Name: "app/dir/", Typeflag: tar.TypeDir}}},
		`"app/pax" is not a`:     {manifest, {Header: tar.Header{Name: "app/pax", PAXRecords: map[string]string{"A.b": "c"}}}},
		"more than 32 folders":   {manifest, file("app/"+strings.Repeat("a/", 32)+"b", "")},
		"longer than 1000 bytes": {manifest, {Header: tar.Header{Name: "app/" + strings.Repeat("a", 1000), Format: tar.FormatGNU}}},
	} {
		_, err := Check(archive(t, list...))
		if want == "" && err != nil || want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("want %q, got %v", want, err)
		}
	}
}

func TestCheck_limitsFiles(t *testing.T) {
	list := []entry{manifest}
	for i := range MaxFiles + 1 {
		list = append(list, file("app/"+strconv.Itoa(i), ""))
	}
	if _, err := Check(archive(t, list...)); err == nil || !strings.Contains(err.Error(), "more than 20000 files") {
		t.Errorf("got %v", err)
	}
}

// A small upload must not unpack to a huge one, wherever the bytes are.
func TestCheck_limitsUnpackedSize(t *testing.T) {
	zeros := make([]byte, 1<<20)
	for _, inFile := range []bool{true, false} {
		var b bytes.Buffer
		gz, err := gzip.NewWriterLevel(&b, gzip.BestSpeed)
		if err != nil {
			t.Fatal(err)
		}
		out := tar.NewWriter(gz)
		e := manifest
		e.Size = int64(len(e.text))
		list := []entry{e}
		if inFile {
			list = append(list, entry{Header: tar.Header{Name: "app/zeros", Size: MaxUnpacked}})
		}
		for _, e := range list {
			if err := out.WriteHeader(&e.Header); err != nil {
				t.Fatal(err)
			}
			_, _ = out.Write([]byte(e.text))
		}
		for range MaxUnpacked >> 20 {
			if _, err := gz.Write(zeros); err != nil {
				t.Fatal(err)
			}
		}
		if err := gz.Close(); err != nil {
			t.Fatal(err)
		}
		if _, err := Check(b.Bytes()); err == nil || !strings.Contains(err.Error(), "larger than 256 MiB") {
			t.Errorf("in a file: %v, got %v", inFile, err)
		}
	}
}

func FuzzCheck(f *testing.F) {
	f.Add(archive(f, manifest, file("app/job.py", "import windrow")))
	f.Add(archive(f, manifest, file("app/a/b/c.py", strings.Repeat("x", 600))))
	f.Fuzz(func(t *testing.T, b []byte) {
		var m Manifest
		var err error
		peakmem.Check(t, 32<<20, func() { m, err = Check(b) })
		if err != nil {
			return
		}
		if got, err := ReadManifest(bytes.NewReader(b)); err != nil || !reflect.DeepEqual(got, m) {
			t.Errorf("got %+v, %v; want %+v", got, err, m)
		}
	})
}
