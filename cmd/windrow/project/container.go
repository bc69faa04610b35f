package project

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"
)

// container is what a Dockerfile, or a service of a Compose file, says about the environment of a process.
type container struct {
	name     string // of the service
	image    string
	env      map[string]variable
	mounts   map[string]string // paths on this machine, by their places in the container
	packages []string          // the arguments of pip install
	inherits bool              // the service extends another one, which is not read
}

// variable is the value of an environment variable.
type variable struct {
	value string
	// local is set if the value comes from a file such as .env, or from the shell that starts Compose. It is empty in the latter case.
	local bool
}

// composeService is the part of a service that concerns its code. Most fields have a short and a long form.
type composeService struct {
	Image       string             `yaml:"image"`
	Build       any                `yaml:"build"`
	Extends     any                `yaml:"extends"`
	Environment composeEnvironment `yaml:"environment"`
	EnvFile     any                `yaml:"env_file"`
	Volumes     []any              `yaml:"volumes"`
}

// composeEnvironment has nil for the variables that Compose passes on from its own environment.
type composeEnvironment map[string]*string

// UnmarshalYAML implements yaml.Unmarshaler. It accepts a mapping, and a list of NAME=VALUE.
func (e *composeEnvironment) UnmarshalYAML(node *yaml.Node) error {
	if node.Kind != yaml.SequenceNode {
		return node.Decode((*map[string]*string)(e))
	}
	var list []string
	err := node.Decode(&list)
	*e = composeEnvironment{}
	for _, item := range list {
		if name, value, ok := strings.Cut(item, "="); ok {
			(*e)[name] = &value
		} else {
			(*e)[name] = nil
		}
	}
	return err
}

// parseCompose returns the services of a Compose file in dir, in the order of their names.
func parseCompose(text []byte, dir string) (services []container, err error) {
	var file struct {
		Services map[string]composeService `yaml:"services"`
	}
	if err := yaml.Unmarshal(text, &file); err != nil {
		return nil, err
	}
	dotenv := readEnvFile(filepath.Join(dir, ".env"))
	for _, name := range slices.Sorted(maps.Keys(file.Services)) {
		s := file.Services[name]
		c := container{name: name, env: s.variables(dir, dotenv), mounts: s.mounts(dir, dotenv), inherits: s.Extends != nil}
		if s.Build == nil { // otherwise, the image is only a name for the result
			c.image = interpolate(s.Image, dotenv).value
		}
		services = append(services, c)
	}
	return services, nil
}

func (s *composeService) variables(dir string, dotenv map[string]variable) map[string]variable {
	env := map[string]variable{}
	files, isList := s.EnvFile.([]any)
	if !isList && s.EnvFile != nil {
		files = []any{s.EnvFile}
	}
	for _, file := range files {
		if long, ok := file.(map[string]any); ok {
			file = long["path"]
		}
		name := interpolate(fmt.Sprint(file), dotenv).value
		if !exists(dir, name) {
			env["those in "+name] = variable{local: true}
		}
		maps.Copy(env, readEnvFile(filepath.Join(dir, name)))
	}
	for name, value := range s.Environment { // order: each is set alone
		env[name] = variable{value: dotenv[name].value, local: true}
		if value != nil {
			env[name] = interpolate(*value, dotenv)
		}
	}
	return env
}

// mounts returns the volumes that are folders of the project.
func (s *composeService) mounts(dir string, dotenv map[string]variable) map[string]string {
	mounts := map[string]string{}
	for _, volume := range s.Volumes {
		if long, ok := volume.(map[string]any); ok {
			volume = fmt.Sprintf("%v:%v", long["source"], long["target"])
		}
		if parts := strings.Split(interpolate(fmt.Sprint(volume), dotenv).value, ":"); len(parts) > 1 && strings.HasPrefix(parts[0], ".") {
			mounts[path.Clean(parts[1])] = filepath.Join(dir, parts[0])
		}
	}
	return mounts
}

// readEnvFile reads the lines NAME=VALUE of a file, if it exists.
func readEnvFile(file string) map[string]variable {
	text, _ := readSmall(file)
	env := map[string]variable{}
	for _, line := range requirementLines(text) {
		name, value, _ := strings.Cut(strings.TrimPrefix(line, "export "), "=")
		name = strings.TrimSpace(name)
		// Names are shown to the user, so the last line of a key in base64 must not count as one.
		if syntax.ValidName(name) && strings.Trim(value, `="'`) != "" {
			env[name] = variable{value: strings.Trim(value, `"' `), local: true}
		}
	}
	return env
}

// interpolate replaces the variables in a value of a Compose file. Compose has the syntax of a shell for them, and $$ as its only escape.
func interpolate(text string, dotenv map[string]variable) (v variable) {
	text = strings.NewReplacer(`$$`, `\$`, `\`, `\\`, "`", "\\`").Replace(text)
	word, err := syntax.NewParser().Document(strings.NewReader(text))
	if err != nil || !isPlainWord(word) {
		return variable{local: true}
	}
	env := expand.FuncEnviron(func(name string) string {
		v.local = v.local || dotenv[name].local
		return dotenv[name].value
	})
	value, err := expand.Document(&expand.Config{Env: env, NoUnset: true}, word)
	return variable{value: value, local: v.local || err != nil}
}

// isPlainWord reports whether a word has only text, quotes and variables, so that expanding it runs nothing.
func isPlainWord(word *syntax.Word) bool {
	plain := true
	if word != nil {
		syntax.Walk(word, func(node syntax.Node) bool {
			switch node.(type) {
			case nil, *syntax.Word, *syntax.Lit, *syntax.SglQuoted, *syntax.DblQuoted, *syntax.ParamExp:
			default:
				plain = false
			}
			return plain
		})
	}
	return plain
}

// dockerfile is the state of reading a Dockerfile.
type dockerfile struct {
	stage  container
	stages map[string]container // the earlier ones, by their names
	args   map[string]string
}

// parseDockerfile returns the last stage of a Dockerfile. known has variables that its base image sets.
func parseDockerfile(text []byte, known map[string]string) container {
	d := dockerfile{stage: container{env: map[string]variable{}}, stages: map[string]container{}, args: maps.Clone(known)}
	instruction := ""
	for line := range strings.Lines(string(utf8Text(text))) {
		if trimmed := strings.TrimSpace(line); trimmed == "" || trimmed[0] == '#' {
			continue
		}
		part, continues := strings.CutSuffix(strings.TrimRight(line, " \t\r\n"), `\`)
		instruction += part
		if !continues {
			keyword, rest, _ := strings.Cut(strings.TrimSpace(strings.ReplaceAll(instruction, "\t", " ")), " ")
			d.apply(strings.ToUpper(keyword), rest)
			instruction = ""
		}
	}
	return d.stage
}

func (d *dockerfile) apply(keyword, rest string) {
	switch keyword {
	case "FROM":
		words, _ := d.words(rest)
		d.startStage(slices.DeleteFunc(words, func(word string) bool { return strings.HasPrefix(word, "--") }))
	case "ARG":
		words, _ := d.words(rest)
		for _, word := range words {
			if name, value, ok := strings.Cut(word, "="); ok {
				d.args[name] = value
			}
		}
	case "ENV":
		d.setVariables(rest)
	case "RUN":
		d.addPackages(rest)
	}
}

// startStage handles FROM IMAGE [AS NAME].
func (d *dockerfile) startStage(words []string) {
	if len(words) == 0 {
		return
	}
	d.stages[d.stage.name] = d.stage
	base := d.stages[words[0]]
	d.stage = container{name: words[len(words)-1], image: cmp.Or(base.image, words[0]), env: map[string]variable{}, packages: slices.Clone(base.packages)}
	maps.Copy(d.stage.env, base.env)
}

// setVariables handles ENV NAME=VALUE…, and the older ENV NAME VALUE.
func (d *dockerfile) setVariables(rest string) {
	words, complete := d.words(rest)
	if len(words) > 0 && !strings.Contains(words[0], "=") {
		words = []string{words[0] + "=" + strings.Join(words[1:], " ")}
	}
	for _, word := range words {
		name, value, _ := strings.Cut(word, "=")
		// An empty value usually comes from an argument of the build.
		if complete && (value != "" || !strings.Contains(rest, "$")) {
			d.stage.env[name] = variable{value: value}
		} else {
			d.stage.env[name] = variable{local: true}
		}
	}
}

// addPackages notes the arguments of each pip install in a shell script.
func (d *dockerfile) addPackages(script string) {
	file, err := syntax.NewParser().Parse(strings.NewReader(script), "")
	if err != nil { // the import of a package that is missing for this reason names it
		return
	}
	syntax.Walk(file, func(node syntax.Node) bool {
		if call, ok := node.(*syntax.CallExpr); ok {
			var words []string
			for _, arg := range call.Args {
				words = append(words, d.expand(arg))
			}
			if i := slices.Index(words, "install"); i > 0 && strings.TrimSuffix(path.Base(words[i-1]), "3") == "pip" {
				d.stage.packages = append(d.stage.packages, words[i+1:]...)
			}
		}
		return true
	})
}

// words splits the arguments of an instruction. It stops at a character that a shell would not accept there.
func (d *dockerfile) words(text string) (words []string, complete bool) {
	for word, err := range syntax.NewParser().WordsSeq(strings.NewReader(text)) {
		if err != nil {
			return words, false
		}
		words = append(words, d.expand(word))
	}
	return words, true
}

func (d *dockerfile) expand(word *syntax.Word) string {
	if !isPlainWord(word) {
		return ""
	}
	env := expand.FuncEnviron(func(name string) string { return cmp.Or(d.stage.env[name].value, d.args[name]) })
	text, _ := expand.Literal(&expand.Config{Env: env}, word) // Docker fails for such a word, too
	return text
}
