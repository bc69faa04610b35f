package airflow

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"

	"github.com/windrow-dev/windrow/cmd/windrow/project/fileset"
)

// composeDocument is the part of a Compose file that defines services.
type composeDocument struct {
	Include  []any                     `yaml:"include"`
	Services map[string]composeService `yaml:"services"`
}

// composeService is the part of a service that concerns its code. Most fields have a short and a long form.
type composeService struct {
	Image       string           `yaml:"image"`
	Build       *composeBuild    `yaml:"build"`
	Extends     any              `yaml:"extends"`
	Environment composeVariables `yaml:"environment"`
	EnvFile     any              `yaml:"env_file"`
	Volumes     []any            `yaml:"volumes"`
}

// composeBuild says how the image of a service is built.
type composeBuild struct {
	Context    string           `yaml:"context"`
	Dockerfile string           `yaml:"dockerfile"`
	Inline     string           `yaml:"dockerfile_inline"`
	Target     string           `yaml:"target"`
	Args       composeVariables `yaml:"args"`
}

// UnmarshalYAML implements yaml.Unmarshaler. It also accepts only the context.
func (b *composeBuild) UnmarshalYAML(node *yaml.Node) error {
	if node.Kind == yaml.ScalarNode {
		return node.Decode(&b.Context)
	}
	type fields composeBuild
	return node.Decode((*fields)(b))
}

// composeVariables has the values of variables before their interpolation.
type composeVariables map[string]string

// UnmarshalYAML implements yaml.Unmarshaler. It accepts a mapping, and a list of NAME=VALUE. A name without a value is passed on from the shell.
func (e *composeVariables) UnmarshalYAML(node *yaml.Node) error {
	removes := func(n *yaml.Node) bool { return n.Tag == "!reset" || n.Tag == "!override" }
	if removes(node) || slices.ContainsFunc(node.Content, removes) {
		return fmt.Errorf("line %d: !reset and !override are not supported for variables: set their values instead", node.Line)
	}
	var list []string
	var values map[string]*string
	var target any = &values
	if node.Kind == yaml.SequenceNode {
		target = &list
	}
	if node.Decode(target) != nil { // its message can quote a password
		return fmt.Errorf("line %d: write each variable once, as NAME: VALUE", node.Line)
	}
	for name, value := range values { // order: each is set alone
		if value != nil {
			name += "=" + *value
		}
		list = append(list, name)
	}
	*e = composeVariables{}
	for _, item := range list {
		name, value, hasValue := strings.Cut(item, "=")
		if !hasValue {
			value = "${" + name + "}"
		}
		(*e)[name] = value
	}
	return nil
}

// service is a service of a Compose project, merged from all its definitions.
type service struct {
	container
	fromFiles, args map[string]variable // of env_file, and of the build
	build           composeBuild        // its context is an absolute path, or empty
}

// composeProject merges Compose files, as docker compose does.
type composeProject struct {
	dotenv   map[string]variable
	services map[string]*service
	files    []string // all that it has read
}

// maxComposeReads ends files that include or extend each other.
const maxComposeReads = 1000

// readCompose returns the containers of a Compose file with its override file, in the order of their names. It also returns the files that it has read.
func readCompose(file string) (containers []container, files []string, err error) {
	p := composeProject{dotenv: readEnvFile(filepath.Join(filepath.Dir(file), ".env")), services: map[string]*service{}}
	for _, name := range slices.Concat([]string{file}, glob(filepath.Dir(file), strings.TrimSuffix(filepath.Base(file), filepath.Ext(file))+".override.y*ml")) {
		if err := p.addFile(name); err != nil {
			return nil, nil, err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(p.services)) {
		containers = append(containers, p.start(p.services[name]))
	}
	return containers, p.files, nil
}

func (p *composeProject) read(file string) (doc composeDocument, err error) {
	p.files = append(p.files, file)
	text, err := fileset.ReadSmall(file)
	if len(p.files) > maxComposeReads {
		err = errors.New("it includes or extends itself: remove the cycle")
	}
	if err := cmp.Or(err, yaml.Unmarshal(text, &doc)); err != nil {
		return doc, fmt.Errorf("read %s: %w", file, err)
	}
	return doc, nil
}

func (p *composeProject) addFile(file string) error {
	doc, err := p.read(file)
	if err != nil {
		return err
	}
	for _, included := range p.paths(filepath.Dir(file), doc.Include) {
		if err := p.addFile(included); err != nil {
			return err
		}
	}
	for name, definition := range doc.Services { // order: each is merged alone
		if p.services[name] == nil {
			p.services[name] = &service{container: newContainer(name), fromFiles: map[string]variable{}, args: map[string]variable{}}
		}
		if err := p.merge(p.services[name], &definition, file); err != nil {
			return err
		}
	}
	return nil
}

// paths returns the absolute paths in a field that is a path, an object with a path, or a list of these.
func (p *composeProject) paths(dir string, field any) (paths []string) {
	switch field := field.(type) {
	case string:
		name := interpolate(field, p.dotenv).value
		if !filepath.IsAbs(name) {
			name = filepath.Join(dir, name)
		}
		return []string{name}
	case map[string]any:
		return p.paths(dir, field["path"])
	case []any:
		for _, item := range field {
			paths = append(paths, p.paths(dir, item)...)
		}
	}
	return paths
}

// merge applies a definition in a file to a service.
func (p *composeProject) merge(s *service, d *composeService, file string) error {
	if d.Extends != nil {
		if err := p.extend(s, d.Extends, file); err != nil {
			return err
		}
	}
	dir := filepath.Dir(file)
	s.image = cmp.Or(interpolate(d.Image, p.dotenv).value, s.image)
	if b := d.Build; b != nil {
		if b.Context != "" || s.build.Context == "" {
			s.build.Context = p.paths(dir, b.Context)[0]
		}
		s.build.Dockerfile = cmp.Or(b.Dockerfile, s.build.Dockerfile)
		s.build.Inline = cmp.Or(b.Inline, s.build.Inline)
		s.build.Target = cmp.Or(b.Target, s.build.Target)
		p.setVariables(s.args, b.Args)
	}
	for _, name := range p.paths(dir, d.EnvFile) {
		if !fileset.Exists(name, "") {
			s.unread = append(s.unread, name)
		}
		p.files = append(p.files, name)
		maps.Copy(s.fromFiles, readEnvFile(name))
	}
	p.setVariables(s.env, d.Environment)
	for _, volume := range d.Volumes {
		if long, ok := volume.(map[string]any); ok {
			volume = fmt.Sprintf("%v:%v", long["source"], long["target"])
		}
		text := strings.NewReplacer("${PWD}", ".", "$PWD", ".").Replace(fmt.Sprint(volume))
		if parts := strings.Split(interpolate(text, p.dotenv).value, ":"); len(parts) > 1 && strings.IndexAny(parts[0], "./~") == 0 {
			s.mounts[path.Clean(parts[1])] = p.paths(dir, parts[0])[0]
		}
	}
	return nil
}

// extend merges the service that the field extends names.
func (p *composeProject) extend(s *service, extends any, file string) error {
	if long, ok := extends.(map[string]any); ok {
		extends = long["service"]
		file = append(p.paths(filepath.Dir(file), long["file"]), file)[0]
	}
	doc, err := p.read(file)
	if err != nil {
		return err
	}
	base := doc.Services[fmt.Sprint(extends)]
	return p.merge(s, &base, file)
}

func (p *composeProject) setVariables(env map[string]variable, values composeVariables) {
	for name, value := range values { // order: each is set alone
		env[name] = interpolate(value, p.dotenv)
	}
}

// start returns the container of a service, including what its Dockerfile sets.
func (p *composeProject) start(s *service) container {
	c := newContainer(s.name)
	c.image = s.image
	if s.build.Context != "" {
		text := []byte(interpolate(s.build.Inline, p.dotenv).value)
		if s.build.Inline == "" {
			file := p.paths(s.build.Context, cmp.Or(s.build.Dockerfile, "Dockerfile"))[0]
			p.files = append(p.files, file)
			var err error
			if text, err = fileset.ReadSmall(file); err != nil {
				s.unread = append(s.unread, file)
			}
		}
		c = parseDockerfile(text, s.args, interpolate(s.build.Target, p.dotenv).value)
		c.isBuilt = len(text) > 0
	}
	c.name, c.mounts, c.unread = s.name, s.mounts, s.unread
	maps.Copy(c.env, s.fromFiles)
	maps.Copy(c.env, s.env)
	return c
}

// readEnvFile returns the variables of a file such as .env, if it exists.
func readEnvFile(file string) map[string]variable {
	env := map[string]variable{}
	for name, value := range fileset.ReadDotenv(file) { // order: each is set alone
		env[name] = variable{value: value, local: true}
	}
	return env
}

// interpolate replaces the variables in a value of a Compose file. Compose has the syntax of a shell for them, and $$ as its only escape.
func interpolate(text string, dotenv map[string]variable) variable {
	text = strings.NewReplacer(`$$`, `\$`, `\`, `\\`, "`", "\\`").Replace(text)
	word, err := syntax.NewParser().Document(strings.NewReader(text))
	if err != nil {
		return variable{local: true}
	}
	return expandWord(word, dotenv, expand.Document)
}
