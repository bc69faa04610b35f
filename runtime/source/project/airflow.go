package project

import (
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
)

// airflowPackages lists packages that come with Airflow, with what the files that need them
// contain.
var airflowPackages = map[string]*regexp.Regexp{
	"jinja2":   regexp.MustCompile(`\{\{|\{%|\bXComArg\b|(?m)^\s*(?:from|import)\s+jinja2\b`),
	"pendulum": pendulumUse,
	"requests": regexp.MustCompile(`(?m)^\s*(?:from|import)\s+requests\b`),
	"httpx":    regexp.MustCompile(`(?m)^\s*(?:from|import)\s+httpx\b`),
	"numpy":    regexp.MustCompile(`(?m)^\s*(?:from|import)\s+numpy\b`),
	"pandas":   regexp.MustCompile(`(?m)^\s*(?:from|import)\s+pandas\b|\.get_(?:pandas_)?df\(`),
	"psycopg2": regexp.MustCompile(`(?m)^\s*(?:from|import)\s+psycopg2\b|\bPostgresHook\b`),
	"pydantic": regexp.MustCompile(`(?m)^\s*(?:from|import)\s+pydantic\b`),
	"httpx2":   regexp.MustCompile(`(?m)^\s*(?:from|import)\s+httpx2\b`),
}

// pendulumUse matches an import of pendulum, and the methods that only its times have. Those in a
// task's context have them without an import.
var pendulumUse = regexp.MustCompile(`(?m)^\s*(?:from|import)\s+pendulum\b` +
	`|\.(?:subtract|in_timezone|in_tz|start_of|end_of|diff|diff_for_humans|to_[a-z0-9]+_string|int_timestamp|float_timestamp|day_of_week|naive)\b` +
	`|\.add\(\s*(?:years|months|weeks|days|hours|minutes|seconds)\s*=|\.format\(\s*["'][^"'{]*(?:YY|MM|DD|HH)`)

// virtualenvPackages matches the packages of a function with an environment of its own, and
// quoted matches each of them.
var (
	virtualenvPackages = regexp.MustCompile(`\brequirements\s*=\s*\[([^\]]*)\]`)
	quoted             = regexp.MustCompile(`["']([A-Za-z0-9][^"']*)["']`)
)

// add adds a dependency, unless the user has listed its package.
func (r *requirements) add(line string) {
	if !slices.ContainsFunc(r.lines, func(other string) bool { return sourceName(nameOf(other)) == sourceName(nameOf(line)) }) {
		r.lines = append(slices.Clip(r.lines), line)
	}
}

// withAirflowPackages adds the packages that DAG files use and Airflow would have installed.
func withAirflowPackages(req requirements, files map[string]string) requirements {
	var texts [][]byte
	isAirflow := false
	for name, file := range files {
		if ext := path.Ext(name); ext != ".py" && ext != ".sql" {
			continue
		}
		if text, err := readSmall(file); err == nil {
			texts = append(texts, text)
			isAirflow = isAirflow || usesAirflow.Match(text)
		}
	}
	if !isAirflow {
		return req
	}
	for _, module := range slices.Sorted(maps.Keys(airflowPackages)) {
		isNeeded := slices.ContainsFunc(texts, airflowPackages[module].Match)
		if isNeeded {
			req.add(module)
		}
	}
	for _, text := range texts {
		for _, list := range virtualenvPackages.FindAllSubmatch(text, -1) {
			for _, line := range quoted.FindAllSubmatch(list[1], -1) {
				req.add(string(line[1]))
			}
		}
	}
	req = withProviders(req)
	if req.from == "" {
		req.from = "the DAG files"
	}
	return req
}

// quotedFile matches a text in quotes that can be the name of a file.
var quotedFile = regexp.MustCompile(`["']([\w][\w./-]*\.\w+)["']`)

// addNamedFiles adds the files that a DAG file names, such as "sql/sales.sql". Airflow has the
// whole folder.
func addNamedFiles(files map[string]string, dir string, text []byte) {
	if !usesAirflow.Match(text) {
		return
	}
	for _, match := range quotedFile.FindAllSubmatch(text, -1) {
		name := path.Clean(string(match[1]))
		file := filepath.Join(dir, filepath.FromSlash(name))
		if info, err := os.Stat(file); err == nil && info.Mode().IsRegular() && filepath.IsLocal(name) && files[name] == "" {
			files[name] = file
		}
	}
}
