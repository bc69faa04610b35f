package airflow

import (
	"path"
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"
)

// container is what a Dockerfile, or a service of a Compose file, says about the environment of a process.
type container struct {
	name     string // of the service
	image    string // the base image, if it is built
	isBuilt  bool   // the service's Dockerfile was read
	env      map[string]variable
	mounts   map[string]string // paths on this machine, by their places in the container
	packages []string          // the arguments of pip install
	unread   []string          // files that it needs, and that are missing
}

func newContainer(name string) container {
	return container{name: name, env: map[string]variable{}, mounts: map[string]string{}}
}

// imageTag returns the last part of the image's name, and its tag.
func (c *container) imageTag() (name, tag string) {
	reference, _, _ := strings.Cut(c.image, "@")
	name, tag, _ = strings.Cut(path.Base(reference), ":")
	return name, tag
}

// variable is the value of an environment variable.
type variable struct {
	value string
	// local is set if a part of the value comes from a file such as .env, from a credential, or from the shell that starts Docker.
	// The value lacks the shell's part.
	local bool
	// inConfig is set for an option of airflow.cfg. Such a file lists hundreds with their defaults, so notes do not name them.
	inConfig bool
}

// expandWord replaces the variables in a word.
func expandWord(word *syntax.Word, known map[string]variable, as func(*expand.Config, *syntax.Word) (string, error)) (v variable) {
	if !isPlainWord(word) {
		return variable{local: true}
	}
	env := expand.FuncEnviron(func(name string) string {
		v.local = v.local || known[name].local || credentialWord.MatchString(name)
		return known[name].value
	})
	value, err := as(&expand.Config{Env: env, NoUnset: true}, word)
	if err != nil {
		value, _ = as(&expand.Config{Env: env}, word) // if this fails, nothing is known
	}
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
