package airflow

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"

	"github.com/windrow-dev/windrow/cmd/windrow/project/fileset"
	"github.com/windrow-dev/windrow/cmd/windrow/project/pydeps"
)

// dockerfile is the state of reading a Dockerfile.
type dockerfile struct {
	stage  container
	stages map[string]container // the earlier ones, by their names
	args   map[string]variable
	given  map[string]variable // the arguments of the build
}

// parseDockerfile returns the target stage of a Dockerfile, or else its last one.
func parseDockerfile(text []byte, args map[string]variable, target string) container {
	d := dockerfile{stage: newContainer(""), stages: map[string]container{}, args: map[string]variable{}, given: args}
	instruction := ""
	for line := range strings.Lines(string(fileset.UTF8(text))) {
		if trimmed := strings.TrimSpace(line); trimmed == "" || trimmed[0] == '#' {
			continue
		}
		part, continues := strings.CutSuffix(strings.TrimRight(line, " \t\r\n"), `\`)
		instruction += part
		switch {
		case continues:
		case isInHeredoc(instruction):
			instruction += "\n"
		default:
			keyword, rest, _ := strings.Cut(strings.TrimSpace(strings.ReplaceAll(instruction, "\t", " ")), " ")
			d.apply(strings.ToUpper(keyword), rest)
			instruction = ""
		}
	}
	if stage, ok := d.stages[target]; ok && target != "" {
		return stage
	}
	return d.stage
}

// isInHeredoc reports whether the next line of a Dockerfile belongs to a here-document of an instruction.
func isInHeredoc(instruction string) bool {
	lines := strings.Split(instruction, "\n")
	for word := range strings.FieldsSeq(lines[0]) {
		if end, ok := strings.CutPrefix(word, "<<"); ok && syntax.ValidName(strings.Trim(end, `-"'`)) {
			return strings.TrimSpace(lines[len(lines)-1]) != strings.Trim(end, `-"'`)
		}
	}
	return false
}

func (d *dockerfile) apply(keyword, rest string) {
	switch keyword {
	case "FROM":
		d.startStage(slices.DeleteFunc(d.words(rest), func(word variable) bool { return strings.HasPrefix(word.value, "--") }))
	case "ARG":
		for _, word := range d.words(rest) {
			name, value, hasDefault := strings.Cut(word.value, "=")
			if given, ok := d.given[name]; ok {
				d.args[name] = variable{value: cmp.Or(given.value, value), local: given.local}
			} else if hasDefault {
				d.args[name] = variable{value: value, local: word.local}
			}
		}
	case "ENV":
		d.setVariables(d.words(rest))
	case "RUN":
		if strings.HasPrefix(rest, "<<") { // the here-document is the script
			_, rest, _ = strings.Cut(rest, "\n")
		}
		d.addPackages(rest)
	}
}

// startStage handles FROM IMAGE [AS NAME].
func (d *dockerfile) startStage(words []variable) {
	if len(words) == 0 {
		return
	}
	d.stages[d.stage.name] = d.stage
	base := d.stages[words[0].value]
	d.stage = newContainer(words[len(words)-1].value)
	d.stage.image, d.stage.packages = cmp.Or(base.image, words[0].value), slices.Clone(base.packages)
	maps.Copy(d.stage.env, base.env)
}

// setVariables handles ENV NAME=VALUE…, and the older ENV NAME VALUE.
func (d *dockerfile) setVariables(words []variable) {
	if len(words) > 1 && !strings.Contains(words[0].value, "=") {
		v := words[1]
		for _, word := range words[2:] {
			v = variable{value: v.value + " " + word.value, local: v.local || word.local}
		}
		d.stage.env[words[0].value] = v
		return
	}
	for _, word := range words {
		if name, value, ok := strings.Cut(word.value, "="); ok {
			d.stage.env[name] = variable{value: value, local: word.local}
		}
	}
}

// addPackages notes the arguments of each pip install in a shell script.
func (d *dockerfile) addPackages(script string) {
	file, err := syntax.NewParser().Parse(strings.NewReader(script), "")
	if err != nil { // the import of a package that is missing for this reason names it
		return
	}
	known := d.variables()
	syntax.Walk(file, func(node syntax.Node) bool {
		if call, ok := node.(*syntax.CallExpr); ok {
			var words []string
			for _, arg := range call.Args {
				words = append(words, expandWord(arg, known, expand.Literal).value)
			}
			isPip := func(word string) bool { return strings.TrimRight(path.Base(word), "0123456789.") == "pip" }
			if i := slices.Index(words, "install"); i > 0 && slices.ContainsFunc(words[:i], isPip) {
				d.stage.packages = append(d.stage.packages, pipPackages(words[i+1:])...)
			}
		}
		return true
	})
}

// pipSwitches lists options of pip install that have no value, apart from those that start with --no-.
var pipSwitches = strings.Fields(`-I -U -q -qq -v --break-system-packages --compile --disable-pip-version-check --force-reinstall --ignore-installed
--pre --prefer-binary --quiet --system --upgrade --use-pep517 --user --verbose`)

// pipPackages returns the packages among the arguments of pip install. It returns none if they come from another index,
// because a public package with the same name can be anybody's.
func pipPackages(args []string) (packages []string) {
	isValue := false
	for _, arg := range args {
		arg = strings.Trim(arg, `"'`)
		if pydeps.IndexOption.MatchString(arg) && arg != "--pre" {
			return nil
		}
		if !isValue && plainRequirement.MatchString(arg) && !slices.Contains(installers, pydeps.NameOf(arg)) {
			packages = append(packages, arg)
		}
		isSwitch := slices.Contains(pipSwitches, arg) || strings.HasPrefix(arg, "--no-") && arg != "--no-binary"
		isValue = strings.HasPrefix(arg, "-") && !isSwitch && !strings.Contains(arg, "=")
	}
	return packages
}

// words splits the arguments of an instruction. Docker knows the quotes, escapes and variables of a shell, but none of its operators.
func (d *dockerfile) words(text string) (words []variable) {
	known := d.variables()
	var word strings.Builder // in the syntax of a Compose file
	var quote rune
	isEscaped := false
	for _, c := range text + " " {
		switch {
		case isEscaped, quote == '\'' && c != quote:
			if isEscaped && quote == '"' && !strings.ContainsRune(`"$\`, c) {
				word.WriteByte('\\')
			}
			word.WriteString(strings.ReplaceAll(string(c), "$", "$$"))
			isEscaped = false
		case c == '\\':
			isEscaped = true
		case c == quote:
			quote = 0
		case quote == 0 && (c == '"' || c == '\''):
			quote = c
		case c != ' ' || quote != 0:
			word.WriteRune(c)
		case word.Len() > 0:
			v := interpolate(word.String(), known)
			if name, _, ok := strings.Cut(word.String(), "="); ok && v.value == "" { // the value is unknown, but not the name
				v.value = name + "="
			}
			words = append(words, v)
			word.Reset()
		}
	}
	return words
}

// variables returns those that an instruction can use.
func (d *dockerfile) variables() map[string]variable {
	_, home := d.stage.airflowImage()
	known := map[string]variable{"AIRFLOW_HOME": {value: cmp.Or(home, airflowHomes[0])}}
	maps.Copy(known, d.args)
	maps.Copy(known, d.stage.env)
	return known
}
