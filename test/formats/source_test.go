package formats

import (
	"fmt"
	"go/ast"
	"go/constant"
	"go/types"
	"strings"
	"testing"

	"golang.org/x/tools/go/packages"

	"github.com/windrow-dev/windrow/test/testnode/checkout"
)

const modulePath = "github.com/windrow-dev/windrow/"

// source is the type-checked code of a node.
type source struct {
	packages []*packages.Package
	byPath   map[string]*packages.Package
}

func loadSource(t *testing.T) *source {
	t.Helper()
	config := &packages.Config{Dir: checkout.Root(t), Mode: packages.LoadSyntax}
	list, err := packages.Load(config,
		"./api/...", "./cluster/...", "./node/...", "./queue/...", "./workflow/...", "./runtime/...", "./internal/sharedfiles", modulePath+"sdk/abi")
	if err != nil || packages.PrintErrors(list) > 0 {
		t.Fatalf("load the source: %v", err)
	}
	s := &source{packages: list, byPath: map[string]*packages.Package{}}
	for _, p := range list {
		s.byPath[strings.TrimPrefix(p.PkgPath, modulePath)] = p
	}
	return s
}

func (s *source) newShapes(json bool) *shapes {
	return &shapes{json: json, facts: facts{}, seen: map[string]bool{}, declared: func(p *types.Package) *types.Scope {
		if loaded := s.byPath[strings.TrimPrefix(p.Path(), modulePath)]; loaded != nil {
			return loaded.Types.Scope()
		}
		return p.Scope()
	}}
}

// version returns the name and value of a constant.
func (s *source) version(path, name string) string {
	c, _ := s.byPath[path].Types.Scope().Lookup(name).(*types.Const)
	return fmt.Sprintf("%s.%s = %s", path, name, c.Val())
}

// addConstants adds the constants of a package whose names have a prefix.
func (s *source) addConstants(to facts, path, prefix string) {
	scope := s.byPath[path].Types.Scope()
	for _, name := range scope.Names() {
		if c, ok := scope.Lookup(name).(*types.Const); ok && strings.HasPrefix(name, prefix) {
			to.add("%s.%s = %s", path, name, c.Val().ExactString())
		}
	}
}

// addCallNames adds the names of the calls and streams between nodes.
func (s *source) addCallNames(to facts) {
	for _, p := range s.packages {
		scope := p.Types.Scope()
		for _, name := range scope.Names() {
			c, ok := scope.Lookup(name).(*types.Const)
			switch {
			case !ok || c.Val().Kind() != constant.String:
			case strings.HasPrefix(strings.ToLower(name), "call"):
				to.add("call %s", c.Val().ExactString())
			case name == "Kind" || strings.HasPrefix(name, "stream"):
				to.add("stream %s", c.Val().ExactString())
			}
		}
	}
}

// addCommands adds the entries of the table of verbs, which have the form 1: {blank[Submit], true, FirstVersion}.
func (s *source) addCommands(to *shapes) {
	p := s.byPath["cluster/command"]
	for _, initializer := range p.TypesInfo.InitOrder {
		table, ok := initializer.Rhs.(*ast.CompositeLit)
		if !ok || initializer.Lhs[0].Name() != "verbs" {
			continue
		}
		for _, element := range table.Elts {
			entry := element.(*ast.KeyValueExpr)
			fields := entry.Value.(*ast.CompositeLit).Elts
			shape := types.ExprString(fields[0])
			if blank, ok := fields[0].(*ast.IndexExpr); ok {
				shape = to.shapeOf(p.TypesInfo.TypeOf(blank.Index))
			}
			since := p.TypesInfo.Types[fields[len(fields)-1]].Value
			to.facts.add("verb %02s is %s, since version %s", types.ExprString(entry.Key), shape, since)
		}
	}
}

func packageOf(u use) string { return strings.TrimPrefix(u.caller.Pkg().Path(), modulePath) }

func TestFormats(t *testing.T) {
	checkout.OnlyFull(t) // it checks the types of the whole node
	t.Parallel()
	s := loadSource(t)
	machineVersion := s.version("cluster/state", "Version")

	commands, records, stream := s.newShapes(false), s.newShapes(false), s.newShapes(false)
	s.addCommands(commands)
	s.addConstants(commands.facts, "cluster/command", "Kind")
	s.addConstants(records.facts, "cluster/state/keys", "Kind")
	s.addConstants(stream.facts, "cluster/lead/workerstream", "kind")
	for _, u := range binaryEncoders().findUses(s.packages) {
		switch packageOf(u) {
		case "cluster/command":
			commands.shapeOf(u.typ)
		case "cluster/lead/workerstream":
			stream.shapeOf(u.typ)
		default:
			records.shapeOf(u.typ)
		}
	}
	for _, name := range []string{"Kind", "Continuation"} { // of durable functions
		records.shapeOf(s.byPath["runtime/durable/record"].Types.Scope().Lookup(name).Type())
	}
	for fact := range commands.facts {
		delete(records.facts, fact) // both have the same version
	}
	compare(t, "commands", description{machineVersion, commands.facts}, frozen)
	compare(t, "records", description{machineVersion, records.facts}, frozen)
	compare(t, "worker-stream", description{s.version("cluster/lead/workerstream", "protocol"), stream.facts}, frozen)

	// Nodes use JSON for their other messages, for those of guests, and for settings, files and the records of durable functions.
	messages := s.newShapes(true)
	for _, u := range jsonEncoders().findUses(s.packages) {
		if area, _, _ := strings.Cut(packageOf(u), "/"); area != "api" {
			messages.addUse(u)
		}
	}
	s.addCallNames(messages.facts)
	s.addConstants(messages.facts, "cluster/peer", "Code")
	s.addConstants(messages.facts, "node/hostcalls", "code")
	s.addConstants(messages.facts, "runtime/frame", "Code")
	s.addConstants(messages.facts, "runtime/worker", "Op")
	compare(t, "json", description{s.version("cluster/peer", "protocol"), messages.facts}, mayGrow)

	abi := facts{}
	s.addConstants(abi, "sdk/abi", "")
	compare(t, "abi", description{s.version("sdk/abi", "Version"), abi}, mayGrow)
}
