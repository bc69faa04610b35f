package python

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/project"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/docs"
)

// TestVersions loads a project with the supported versions of Celery and Django.
func TestVersions(t *testing.T) {
	if os.Getenv("WINDROW_LONG") == "" {
		t.Skip("run make python-versions")
	}
	c := testnode.Start(t).Client()
	for _, x := range []struct{ celery, kombu, django string }{
		{"5.3.6", "5.3.7", "4.2.26"},
		{"5.4.0", "5.4.2", "5.1.14"},
		{"5.5.3", "5.5.4", "5.2.8"},
		{"5.6.3", "5.6.2", "6.0.8"},
		{"5.7.0", "5.7.0", "6.1.4"},
	} {
		t.Run("Celery "+x.celery+" Django "+x.django, func(t *testing.T) {
			archive := buildSite(t, fmt.Sprintf("celery==%s\nkombu==%s\ndjango==%s\n", x.celery, x.kombu, x.django))
			if _, _, err := c.Modules.Push(t.Context(), "site", bytes.NewReader(archive.Bytes)); err != nil {
				t.Fatal(err)
			}
			checkSite(t, c)
		})
	}
}

// buildSite packs the project with some pins. They replace those of the other tests.
func buildSite(t *testing.T, pins string) *project.Archive {
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata/site")); err != nil {
		t.Fatal(err)
	}
	others := regexp.MustCompile(`(?m)^(celery|kombu|django|billiard)==.*$`).ReplaceAllString(docs.Read(t, constraints), "")
	for name, text := range map[string]string{"requirements.txt": pins, "constraints.txt": others} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PIP_CONSTRAINT", filepath.Join(dir, "constraints.txt"))
	t.Setenv("UV_CONSTRAINT", filepath.Join(dir, "constraints.txt"))
	archive, err := project.Build(t.Context(), dir, project.Options{Entry: "shop.celery:app", CacheDir: packageCache(t, "site")})
	if err != nil {
		t.Fatal(err)
	}
	return archive
}

// checkSite runs the tasks of the project.
func checkSite(t *testing.T, c *windrow.Client) {
	for task, want := range map[string]string{"shop.tasks.loaded": "bootstep receiver Montag +0530 context a.txt", "shop.urls.in_urls": "found"} {
		if got := resultOf[string](t, c, task); got != want {
			t.Errorf("%s: got %q, want %q", task, got, want)
		}
	}
	for what, want := range map[string]string{
		"save": "STORAGES", "exists": "STORAGES", "path": "STORAGES", "open": "STORAGES", "list": "STORAGES", "spool": "S3", "static": "include",
	} {
		done, err := c.Tasks.SubmitWait(t.Context(), wire.Call{Task: "shop.tasks.swallow", Args: windrow.JSON([]string{what})})
		if err != nil || done.Error == nil || done.Error.Type != "local_file" || !strings.Contains(done.Error.Message, want) {
			t.Errorf("%s: got %+v, %v", what, done, err)
		}
	}
}
