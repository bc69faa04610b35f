package session

import (
	"maps"
	"slices"
	"strings"
)

// The state of a session is read with one query that has one column. The first character of a row says what the rest is.
// A row without such a tag is a statement that restores a setting. For example:
//
//	!a temporary table
//	?set_tenant
//	SELECT set_config('app.tenant', '7', false)
//	+PREPARE totals AS SELECT sum(price) FROM orders
//	=_pg3_0
const (
	tagObstacle  = "!" // state that cannot be restored, in words for the user
	tagComputing = "?" // a function that may compute the name of a setting
	tagPrepare   = "+" // the request that has prepared a statement with PREPARE
	tagParsed    = "=" // the name of a statement that the driver has prepared with Parse
)

// userFunctions selects the source of the functions that are not built in. Their ids start at 16384.
const userFunctions = `
	SELECT lower(proname) AS name, lower(CASE prosrc WHEN '' THEN pg_get_functiondef(oid) ELSE prosrc END) AS body
	FROM pg_proc WHERE oid >= 16384`

// computingFunctions selects the functions that compute the name of a setting themselves, as findSettings does for the
// driver's SQL. Here and below, strpos saves most of the slower matching.
const computingFunctions = `
	SELECT name FROM code
	WHERE strpos(body, 'set') > 0
		AND regexp_replace(body, $r$` + harmlessPattern + `$r$, '', 'g') ~ $r$` + computedPattern + `$r$`

// computingCallers is the recursive step: it selects the functions in which a name found so far precedes a parenthesis.
// \m matches the start of a word. Special characters in the name become dots, so that they cannot break the pattern.
const computingCallers = `
	SELECT code.name FROM code JOIN computing c
	ON strpos(body, c.name) > 0
		AND body ~ ($r$\m$r$ || regexp_replace(c.name, $r$\W$r$, '.', 'g') || $r$"?\s*\($r$)`

// stateTables defines the tables known, code and computing for the other parts.
const stateTables = `WITH RECURSIVE
	known AS (SELECT name, source FROM pg_settings),
	code AS (` + userFunctions + `),
	computing AS (` + computingFunctions + ` UNION ` + computingCallers + `)
`

// listedSettings selects the settings in pg_settings that the session has changed.
const listedSettings = `SELECT name FROM known WHERE source = 'session' AND name NOT LIKE 'transaction%'`

// settingsInFunctions selects the custom settings that any function sets by a literal name.
const settingsInFunctions = `
	SELECT replace((regexp_matches(body, $r$` + settingPattern + `$r$, 'g'))[1], '"', '')
	FROM code WHERE strpos(body, 'set') > 0
	EXCEPT SELECT name FROM known`

// selectSettings selects a statement for each setting that has a value. pg_settings lacks the role and custom settings,
// so their names come from the driver's SQL and from the source of functions.
func selectSettings(namesFromDriver []string) string {
	names := strings.Join(append(slices.Clone(namesFromDriver), "role"), ",")
	return `SELECT format('SELECT set_config(%L, %L, false)', name, current_setting(name, true))
		FROM unnest(ARRAY(` + listedSettings + `) || ARRAY(` + settingsInFunctions + `) || '{` + names + `}'::text[]) AS name
		WHERE current_setting(name, true) IS NOT NULL`
}

func selectObstacle(description, from string) string {
	return "SELECT '" + tagObstacle + description + "' FROM " + from
}

func stateQuery(settings []string) string {
	parts := []string{
		selectObstacle("an advisory lock", "pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid()"),
		selectObstacle("a temporary table", "pg_class WHERE pg_my_temp_schema() <> 0 AND relnamespace = pg_my_temp_schema()"),
		selectObstacle("a channel of LISTEN", "pg_listening_channels()"),
		selectObstacle("an open cursor, such as that of iterator()", "pg_cursors WHERE is_holdable"),
		"SELECT '" + tagComputing + "' || name FROM computing",
		selectSettings(settings),
		"SELECT CASE WHEN from_sql THEN '" + tagPrepare + "' || statement ELSE '" + tagParsed + "' || name END FROM pg_prepared_statements",
	}
	return stateTables + strings.Join(parts, "\nUNION ALL ")
}

// captureState asks the server for the state of the session, and updates Setup and Prepared. It sets s.Lost if they may
// not be enough to restore it. obstacle describes state that no new session could have, or is empty.
func (pg *postgres) captureState(s *Session) (obstacle string, err error) {
	rows, err := pg.query(s, stateQuery(pg.Settings))
	stillPrepared := map[string]bool{"": true} // the server does not list the unnamed statement
	pg.Setup = nil
	for _, row := range rows {
		tag := string(row[:min(1, len(row))])
		text := string(row[len(tag):])
		switch tag {
		case tagObstacle:
			obstacle = text
		case tagComputing:
			mayHaveRun := pg.functions[text] || len(pg.functions) == maxFunctions
			pg.computedSetting = pg.computedSetting || mayHaveRun
		case tagParsed:
			stillPrepared[text] = true
		case tagPrepare:
			if len(statements(text)) == 1 { // other statements of the same request must not run again
				pg.Setup = append(pg.Setup, []byte(text))
			}
		default:
			pg.Setup = append(pg.Setup, row)
		}
	}
	namesUncertain := pg.computedSetting || len(pg.Settings) == maxSettings
	valuesUncertain := pg.localSettings || pg.calledCode
	s.Lost = err != nil || obstacle != "" || namesUncertain || valuesUncertain
	if err != nil {
		return "", err
	}
	maps.DeleteFunc(pg.Prepared, func(name string, parse []byte) bool { return !stillPrepared[name] || !isComplete(parse) })
	pg.setupStale = s.Lost || pg.status != txIdle // an open transaction can still roll its settings back
	return obstacle, nil
}
