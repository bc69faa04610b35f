package airflow

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"gopkg.in/ini.v1"

	"github.com/windrow-dev/windrow/cmd/windrow/project/pydeps"
)

// settingPrefix starts the environment variables that set Airflow's configuration.
const settingPrefix = "AIRFLOW__"

// appliedSettings lists the options that change the behavior of DAGs, and that the SDK follows.
var appliedSettings = strings.Fields(`CORE__DAG_DISCOVERY_SAFE_MODE CORE__DAG_IGNORE_FILE_SYNTAX CORE__DAG_RUN_CONF_OVERRIDES_PARAMS
	CORE__DAGS_ARE_PAUSED_AT_CREATION CORE__DEFAULT_TASK_RETRIES CORE__DEFAULT_TASK_RETRY_DELAY CORE__DEFAULT_TIMEZONE CORE__MAX_ACTIVE_RUNS_PER_DAG
	CORE__DEFAULT_TASK_EXECUTION_TIMEOUT CORE__MAX_ACTIVE_TASKS_PER_DAG CORE__MAX_CONSECUTIVE_FAILED_DAG_RUNS_PER_DAG
	EMAIL__DEFAULT_EMAIL_ON_FAILURE EMAIL__DEFAULT_EMAIL_ON_RETRY
	EMAIL__EMAIL_CONN_ID EMAIL__FROM_EMAIL OPERATORS__DEFAULT_DEFERRABLE OPERATORS__DEFAULT_OWNER OPERATORS__DEFAULT_QUEUE
	SCHEDULER__CATCHUP_BY_DEFAULT SCHEDULER__CREATE_CRON_DATA_INTERVALS SCHEDULER__CREATE_DELTA_DATA_INTERVALS SENSORS__DEFAULT_TIMEOUT
	SMTP__SMTP_MAIL_FROM`)

// refusedSettings has the options that change results and that Windrow lacks, with what it does instead.
var refusedSettings = map[string]string{
	"CORE__ENABLE_XCOM_PICKLING":   "XComs are stored as JSON, so the keys of dicts become strings",
	"CORE__XCOM_BACKEND":           "XComs are stored in the cluster",
	"EMAIL__EMAIL_BACKEND":         "mails go through an SMTP connection",
	"EMAIL__HTML_CONTENT_TEMPLATE": "mails about failures have a fixed text",
	"EMAIL__SUBJECT_TEMPLATE":      "mails about failures have a fixed subject",
	"WORKERS__SECRETS_BACKEND":     "variables and connections come from the namespace",
	"SECRETS__BACKEND":             "variables and connections come from the namespace",
}

var (
	// switchedOff matches the values with which one of refusedSettings has no effect.
	switchedOff = regexp.MustCompile(`(?i)^(|0|f|false|airflow\.[\w.]+\.(BaseXCom|send_email_smtp))$`)
	// serverVariable matches the variables that configure Airflow's own processes, or that the sandbox sets itself.
	serverVariable = regexp.MustCompile(`(?i)^(AIRFLOW__(API|CELERY|CORE|DAG_PROCESSOR|DATABASE|EMAIL|FAB|LOGGING|METRICS|SCHEDULER|SECRETS|SMTP|` +
		`TRIGGERER|WEBSERVER)_.*|_AIRFLOW_.*|AIRFLOW_(CONFIG|HOME|UID|VERSION)|AWS_DEFAULT_REGION|HOME|PATH|PGSSLMODE|TMPDIR|.*_PROXY|.*_CA_BUNDLE)$`)
	// credentialWord matches names that suggest a credential, and values that contain one, such as JSON or a connection string.
	credentialWord = regexp.MustCompile(`(?i)auth|cert|conn|cookie|cred|dsn|hook|jwt|key|login|pass|private|psw|pw|salt|secret|sig|token|(^|_)(pat|pin|sas)(_|$)`)
	// credentialValue matches a login in a URL or as USER:PASSWORD, and a word that is too long to be anything but random.
	credentialValue = regexp.MustCompile(`[:/][^/\s]*@|^[\w.@-]+:\d*[^\d/:\s][^/\s]*$|[A-Za-z0-9+=]{20}|[0-9a-fA-F-]{32}`)
)

// mayBeCredential reports whether the name or the value of a variable suggests a credential. It errs on the side of yes.
func mayBeCredential(name, value string) bool {
	isRandom := func(word string) bool {
		return len(word) >= 8 && strings.ContainsFunc(word, unicode.IsDigit) && strings.ContainsFunc(word, unicode.IsLetter)
	}
	words := strings.FieldsFunc(value, func(c rune) bool { return strings.ContainsRune(" ,-./:_", c) })
	return credentialWord.MatchString(name) || credentialWord.MatchString(value) || credentialValue.MatchString(value) || slices.ContainsFunc(words, isRandom)
}

// parseAirflowConfig returns the options of airflow.cfg as variables.
func parseAirflowConfig(text []byte) (map[string]variable, error) {
	file, err := ini.LoadSources(ini.LoadOptions{AllowPythonMultilineValues: true, SkipUnrecognizableLines: true, IgnoreInlineComment: true,
		PreserveSurroundedQuote: true}, text)
	if err != nil {
		return nil, err
	}
	env := map[string]variable{}
	for _, section := range file.Sections() {
		for _, key := range section.Keys() {
			option := strings.ToUpper(strings.ReplaceAll(section.Name(), ".", "_") + "__" + key.Name())
			if value := strings.TrimSpace(key.Value()); value != "" {
				env[settingPrefix+option] = variable{value: value, local: strings.ContainsAny(value, "$%~"), inConfig: true} // Airflow expands these
			}
		}
	}
	return env, nil
}

// environment returns the project's variables that tasks get, and the names of all others. own has those of [tool.windrow.env], which take precedence.
// An upload is stored in the clear, so it gets neither a value that looks like a credential nor one from a file such as .env.
func (s *airflowSetup) environment(own map[string]any, note func(string)) (taken map[string]string, withheld []string, err error) {
	if err := s.checkSettings(own); err != nil {
		return nil, nil, err
	}
	taken = map[string]string{}
	var unused, private, options []string
	for _, name := range slices.Sorted(maps.Keys(s.env)) {
		v := s.env[name]
		isApplied := name == "PYTHONPATH" || slices.Contains(appliedSettings, strings.TrimPrefix(name, settingPrefix))
		isUnused := !isApplied && serverVariable.MatchString(name)
		isPrivate := isApplied || v.local || mayBeCredential(name, v.value) || strings.Contains(v.value, "${vars.")
		switch {
		case own[name] != nil, name == "AIRFLOW_HOME" && v.value == s.home:
		case isApplied && v.value != "", !isUnused && !isPrivate:
			taken[name] = v.value
		case v.inConfig:
			options = append(options, name)
		case isUnused:
			unused = append(unused, name)
		default:
			private = append(private, name)
		}
	}
	if len(options) > 0 {
		note(fmt.Sprintf("%d options of airflow.cfg are not uploaded, because they configure Airflow's own processes or may be credentials", len(options)))
	}
	if len(unused) > 0 {
		note("these variables of your Airflow have no effect on Windrow: " + strings.Join(unused, ", "))
	}
	if len(private) > 0 {
		note("tasks do not get these variables of your Airflow, because they may be credentials or differ between machines: " + strings.Join(private, ", ") +
			`. Set those that tasks need in [tool.windrow.env], as in NAME = "${secrets.NAME}"`)
	}
	return taken, slices.Concat(private, unused, options), nil
}

// checkSettings returns an error for each of refusedSettings that is in effect.
func (s *airflowSetup) checkSettings(own map[string]any) (err error) {
	for _, option := range slices.Sorted(maps.Keys(refusedSettings)) {
		name := settingPrefix + option
		value := s.env[name].value
		if own[name] != nil {
			value = pydeps.EnvText(own[name])
		}
		isUnknown := own[name] == nil && s.env[name].local && value == ""
		if isUnknown || !switchedOff.MatchString(value) {
			err = errors.Join(err, fmt.Errorf(`the project sets %s, which Windrow does not support: %s. `+
				`If your DAGs work that way, too, set %[1]s = "" in [tool.windrow.env] of pyproject.toml`, name, refusedSettings[option]))
		}
	}
	return err
}
