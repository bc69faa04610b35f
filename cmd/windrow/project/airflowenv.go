package project

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"gopkg.in/ini.v1"
)

// settingPrefix starts the environment variables that set Airflow's configuration.
const settingPrefix = "AIRFLOW__"

// appliedSettings lists the options that change the behavior of DAGs, and that the SDK follows.
var appliedSettings = strings.Fields(`CORE__DAG_DISCOVERY_SAFE_MODE CORE__DAG_IGNORE_FILE_SYNTAX CORE__DAG_RUN_CONF_OVERRIDES_PARAMS
	CORE__DAGS_ARE_PAUSED_AT_CREATION CORE__DEFAULT_TASK_RETRIES CORE__DEFAULT_TASK_RETRY_DELAY CORE__DEFAULT_TIMEZONE CORE__MAX_ACTIVE_RUNS_PER_DAG
	EMAIL__EMAIL_CONN_ID EMAIL__FROM_EMAIL OPERATORS__DEFAULT_DEFERRABLE OPERATORS__DEFAULT_OWNER OPERATORS__DEFAULT_QUEUE
	SCHEDULER__CATCHUP_BY_DEFAULT SCHEDULER__CREATE_CRON_DATA_INTERVALS SCHEDULER__CREATE_DELTA_DATA_INTERVALS SENSORS__DEFAULT_TIMEOUT
	SMTP__SMTP_MAIL_FROM`)

// refusedSettings has the options that change results and that Windrow lacks, with what it does instead.
var refusedSettings = map[string]string{
	"CORE__ENABLE_XCOM_PICKLING":           "XComs are stored as JSON, so the keys of dicts become strings",
	"CORE__XCOM_BACKEND":                   "XComs are stored in the cluster",
	"CORE__DEFAULT_TASK_EXECUTION_TIMEOUT": "only a task's own execution_timeout applies",
	"SECRETS__BACKEND":                     "variables and connections come from the namespace",
}

var (
	// switchedOff matches the values with which one of refusedSettings has no effect.
	switchedOff = regexp.MustCompile(`(?i)^(|0|f|false|airflow\.[\w.]+\.BaseXCom)$`)
	// serverVariable matches the variables that configure Airflow's own processes, or that the sandbox sets itself.
	serverVariable = regexp.MustCompile(`(?i)^(AIRFLOW__(API|CELERY|CORE|DAG_PROCESSOR|DATABASE|EMAIL|FAB|LOGGING|METRICS|SCHEDULER|SECRETS|SMTP|` +
		`TRIGGERER|WEBSERVER)_.*|_AIRFLOW_.*|AIRFLOW_(CONFIG|HOME|UID|VERSION)|AWS_DEFAULT_REGION|HOME|PATH|PGSSLMODE|TMPDIR|.*_PROXY|.*_CA_BUNDLE)$`)
	// credentialWord matches names that suggest a credential, and values that contain one, such as JSON or a connection string.
	credentialWord = regexp.MustCompile(`(?i)auth|cert|conn|cookie|cred|dsn|hook|jwt|key|pass|private|pw|salt|secret|sig|token|(^|_)(pat|pin|sas)(_|$)`)
	// credentialValue matches a login in a URL, and a word that is too long to be anything but random.
	credentialValue = regexp.MustCompile(`[:/][^/\s]*@|[A-Za-z0-9+=]{20}|[0-9a-fA-F-]{32}`)
)

// parseAirflowConfig returns the applied and refused options of airflow.cfg as variables. The file lists hundreds of others with their defaults.
func parseAirflowConfig(text []byte) (map[string]variable, error) {
	file, err := ini.LoadSources(ini.LoadOptions{AllowPythonMultilineValues: true, SkipUnrecognizableLines: true, IgnoreInlineComment: true}, text)
	if err != nil {
		return nil, err
	}
	env := map[string]variable{}
	for _, section := range file.Sections() {
		for _, key := range section.Keys() {
			option, value := strings.ToUpper(section.Name()+"__"+key.Name()), strings.TrimSpace(key.Value())
			if value != "" && (slices.Contains(appliedSettings, option) || refusedSettings[option] != "") {
				env[settingPrefix+option] = variable{value: value}
			}
		}
	}
	return env, nil
}

// environment returns the project's variables that tasks get, and names all others. own has those of [tool.windrow.env], which take precedence.
// An upload is stored in the clear, so it gets neither a value that looks like a credential nor one from a file such as .env.
func (s *airflowSetup) environment(own map[string]any, note func(string)) (map[string]string, error) {
	if err := s.checkSettings(own); err != nil {
		return nil, err
	}
	taken := map[string]string{}
	var unused, withheld []string
	for _, name := range slices.Sorted(maps.Keys(s.env)) {
		v := s.env[name]
		isApplied := name == "PYTHONPATH" || slices.Contains(appliedSettings, strings.TrimPrefix(name, settingPrefix))
		switch {
		case own[name] != nil, name == "AIRFLOW_HOME" && v.value == s.home:
		case isApplied && v.value != "":
			taken[name] = v.value
		case !isApplied && serverVariable.MatchString(name):
			unused = append(unused, name)
		case isApplied, v.local, credentialWord.MatchString(name), credentialWord.MatchString(v.value), credentialValue.MatchString(v.value):
			withheld = append(withheld, name)
		default:
			taken[name] = v.value
		}
	}
	if len(unused) > 0 {
		note("these variables of your Airflow have no effect on Windrow: " + strings.Join(unused, ", "))
	}
	if len(withheld) > 0 {
		note("tasks do not get these variables of your Airflow, because they may be credentials or differ between machines: " + strings.Join(withheld, ", ") +
			`. Set those that tasks need in [tool.windrow.env], as in NAME = "${secrets.NAME}"`)
	}
	return taken, nil
}

// checkSettings returns an error for each of refusedSettings that is in effect.
func (s *airflowSetup) checkSettings(own map[string]any) (err error) {
	for _, option := range slices.Sorted(maps.Keys(refusedSettings)) {
		name := settingPrefix + option
		value := s.env[name].value
		if own[name] != nil {
			value = envText(own[name])
		}
		if !switchedOff.MatchString(value) {
			err = errors.Join(err, fmt.Errorf(`the project sets %s, which Windrow does not support: %s. `+
				`If your DAGs work that way, too, set %[1]s = "" in [tool.windrow.env] of pyproject.toml`, name, refusedSettings[option]))
		}
	}
	return err
}
