package python

import (
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/project"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
	"github.com/windrow-dev/windrow/test/testnode/docs"
)

// constraints is the file with the versions of all packages.
const constraints = "../../../tools/constraints.txt"

// TestMain lets pip and uv install only pinned versions, also if windrow push starts them.
func TestMain(m *testing.M) {
	file, err := filepath.Abs(constraints)
	for _, name := range []string{"PIP_CONSTRAINT", "UV_CONSTRAINT"} {
		if err == nil {
			err = os.Setenv(name, file)
		}
	}
	if err != nil {
		panic(err)
	}
	testnode.SetParallel(2)
	os.Exit(m.Run())
}

// packageCache returns a folder for the packages of a project, which stay there for later runs.
// It skips the test if this machine cannot install packages.
func packageCache(t *testing.T, name string) string {
	t.Helper()
	const probe = "import importlib.util, sys; print(sys.version); sys.exit(sys.version_info < (3, 11) or not importlib.util.find_spec('pip'))"
	version, err := exec.CommandContext(t.Context(), "python3", "-c", probe).Output()
	if err != nil {
		t.Skip("needs Python 3.11 with pip: apt-get install python3-pip")
	}
	sum := sha256.Sum256(append(version, docs.Read(t, constraints)...))
	return checkout.Shared(t, fmt.Sprintf("python/%s-%.8x", name, sum))
}

// withPackages packs a project with its dependencies.
func withPackages(t *testing.T, path string, o project.Options) *project.Archive {
	t.Helper()
	archive, err := project.Build(t.Context(), path, o)
	if err != nil {
		t.Fatal(err)
	}
	checkPinned(t, filepath.Join(o.CacheDir, "*", "site"))
	return archive
}

// checkPinned verifies that all packages in some folders are in the file with the constraints.
func checkPinned(t *testing.T, folders string) {
	t.Helper()
	installed, err := filepath.Glob(filepath.Join(folders, "*.dist-info"))
	if err != nil || len(installed) == 0 {
		t.Fatalf("no packages in %s: %v", folders, err)
	}
	pins := docs.Read(t, constraints)
	for _, folder := range installed {
		name, version, _ := strings.Cut(strings.TrimSuffix(filepath.Base(folder), ".dist-info"), "-")
		name = strings.ToLower(regexp.MustCompile(`[_.]`).ReplaceAllString(name, "-"))
		if !strings.Contains(pins, "\n"+name+"==") {
			t.Errorf("a package is not pinned: add %s==%s to tools/constraints.txt", name, version)
		}
	}
}

// pythonEnv returns the environment for the Python of this machine, which finds the SDK and a folder
// with packages. Its compiled files stay for later processes, outside of the sources.
func pythonEnv(t *testing.T, packages string) []string {
	t.Helper()
	sdk := filepath.Join(checkout.Root(t), "sdk", "python")
	return append(os.Environ(), "PYTHONPATH="+packages+string(os.PathListSeparator)+sdk,
		"PYTHONDONTWRITEBYTECODE=", "PYTHONPYCACHEPREFIX="+checkout.Shared(t, "python/compiled"))
}
