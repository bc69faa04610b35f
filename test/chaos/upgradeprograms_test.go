package chaos

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
)

// programs has the paths of the two builds of windrowd in an upgrade.
type programs struct {
	old, next string
	// features lists queues whose purge needs the next version of the state machine.
	features []string
	// refusals has the errors with which next refuses new uploads of the modules in testdata/accepted, by module.
	refusals map[string]string
}

// releaseAndNext builds the release that testdata/release-commit names, and this checkout.
// If their state machines would have the same version, it invents a newer one.
func releaseAndNext(t *testing.T) programs {
	t.Helper()
	commit, err := os.ReadFile("testdata/release-commit") // not a tag, because clones may lack those
	if err != nil {
		t.Fatal(err)
	}
	p := programs{old: buildCommit(t, strings.TrimSpace(string(commit)))}
	if state.Version > state.OldestVersion {
		p.next = testnode.Binary(t)
		return p
	}
	p.next = testnode.Build(t, checkout.Root(t), "-tags", "testhooks", "-overlay", inventNextVersion(t))
	p.features = []string{"new-command", "new-field"}
	p.refusals = map[string]string{"py": "a new check of the SDK", "js": "a new check of the server"}
	return p
}

func buildCommit(t *testing.T, commit string) string {
	t.Helper()
	source, archive := t.TempDir(), filepath.Join(t.TempDir(), "source.tar")
	for _, args := range [][]string{
		{"git", "-C", checkout.Root(t), "archive", "-o", archive, commit},
		{"tar", "-xf", archive, "-C", source},
		{"make", "-C", source, "VERSION=" + commit, "programs"}, // it applies its own patches to wazero
	} {
		command := exec.CommandContext(t.Context(), args[0], args[1:]...)
		command.Env = append(os.Environ(), "GOFLAGS=", "GOWORK=off", "MAKEFLAGS=")
		if out, err := command.CombinedOutput(); err != nil {
			t.Fatalf("%v: %v. In a shallow clone, run git fetch --unshallow first.\n%s", args, err, out)
		}
	}
	return filepath.Join(source, "bin", "windrowd")
}

// inventNextVersion returns an overlay that adds a command and a field, as docs/design/recipes.md describes it.
// Purging the queue new-command proposes the first, and purging the queue new-field sets the second.
// It also adds two checks, which the modules in testdata/accepted fail.
func inventNextVersion(t *testing.T) string {
	t.Helper()
	o := testnode.NewOverlay(t)
	o.Replace("cluster/state/machine.go", "\tVersion = OldestVersion\n", "\tVersion = OldestVersion + 1\n")

	o.Replace("cluster/command/verbs.go", "},\n}\n\nfunc (*Submit) isCommand()", `},
	{blank[Invented], false, FirstVersion + 1},
}

type Invented struct{ Number uint32 }

func (*Invented) isCommand() {}
func (*Submit) isCommand()`)
	o.Replace("cluster/state/machine.go", "\tcase *command.Purge:\n", "\tcase *command.Invented:\n\t\treturn command.Result{}\n\tcase *command.Purge:\n")

	o.Replace("cluster/command/control.go", "}\n\n// SetVersion raises", "\tInvented bool\n}\n\n// SetVersion raises")
	o.Replace("cluster/command/verbs.go", "\tsince := verbs[verbOf(c)].since\n", `	since := verbs[verbOf(c)].since
	if p, ok := c.(*Purge); ok && p.Invented {
		return FirstVersion + 1
	}
`)

	o.Replace("api/queues/queue.go", "\t_, index, err := req.Propose(&command.Purge{", `	if req.Name == "new-command" {
		if _, _, err := req.Propose(&command.Invented{Number: 1}); err != nil {
			return err
		}
	}
	_, index, err := req.Propose(&command.Purge{Invented: req.Name == "new-field", `)

	const load = "    folder = _user_module.folder_of(entry, folder)\n"
	o.Replace("sdk/python/windrow/_entry.py", load, `    if entry == "accepted":
        raise DefinitionError("a new check of the SDK")
`+load)
	o.Replace("workflow/definition/lint.go", "\treturn checkApprovals(nodes)", `	if d.Description == "Accepted once" {
		return wrong("description", "a new check of the server")
	}
	return checkApprovals(nodes)`)
	return o.Write()
}

func TestInventNextVersion_changesExistingCode(t *testing.T) {
	t.Parallel()
	if state.Version == state.OldestVersion {
		inventNextVersion(t)
	}
}
