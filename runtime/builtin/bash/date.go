package main

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/itchyny/timefmt-go"
)

// date prints a time: date -d '2 days ago' +%Y-%m-%d. The sandbox is in UTC.
func date(p *process) error {
	set := p.flags()
	text, file := set.StringP("date", "d", "now", ""), set.StringP("reference", "r", "", "")
	universal := set.BoolP("universal", "u", false, "")
	iso := set.StringP("iso-8601", "I", "", "")
	set.Lookup("iso-8601").NoOptDefVal = "date"
	if err := p.parse(set); err != nil {
		return err
	}
	if zone := p.Env.Get("TZ").String(); !*universal && !slices.Contains([]string{"", "UTC", "Etc/UTC", "GMT"}, zone) {
		return fmt.Errorf("%w: this shell lacks the time zone %s: pass -u, or use a template or Python", errUsage, zone)
	}
	format := "%a %b %e %H:%M:%S UTC %Y"
	switch {
	case len(p.args) > 0 && strings.HasPrefix(p.args[0], "+"):
		format = p.args[0][1:]
	case len(p.args) > 0:
		return fmt.Errorf("%w: tasks cannot set the time", errUsage)
	case *iso == "date":
		format = "%Y-%m-%d"
	case *iso == "seconds":
		format = "%Y-%m-%dT%H:%M:%S+00:00"
	case *iso != "":
		return fmt.Errorf("%w: --iso-8601=%s", errUsage, *iso)
	}
	if strings.Contains(timefmt.Format(time.Time{}, strings.ReplaceAll(format, "%%", "")), "%") { // it keeps what it does not know
		return fmt.Errorf("%w: this shell lacks a part of the format %s", errUsage, format)
	}
	if *file != "" {
		info, err := os.Stat(p.use(accessRead, *file))
		if err != nil {
			return err
		}
		return p.writeLine(timefmt.Format(info.ModTime().UTC(), format))
	}
	at, err := parseTime(*text, time.Now().UTC())
	if err != nil {
		return err
	}
	return p.writeLine(timefmt.Format(at, format))
}

// absolute are the forms of times that date -d accepts.
var absolute = []string{
	time.RFC3339Nano, "2006-01-02T15:04:05.999999999", "2006-01-02 15:04:05.999999999 -0700", "2006-01-02 15:04:05.999999999", "2006-01-02 15:04",
	"2006-01-02T15:04", "2006-01-02", "20060102", "01/02/2006", time.RFC1123, time.UnixDate, "Jan 2 2006", "2 Jan 2006", "15:04:05", "15:04",
}

// relative is a part such as -3 days, next month or 2 hours ago.
var relative = regexp.MustCompile(`(?i)(?:^|\s)(?:([-+]?)\s*(\d+)|(next|last))\s*(second|sec|minute|min|hour|day|week|fortnight|month|year)s?(\s+ago)?(?:\s|$)`)

// zoneOrRelative matches a time of day with a signed number and a unit. GNU's date takes the number for a time zone.
var zoneOrRelative = regexp.MustCompile(`(?:^|[\sT])\d+:[\d:.]+\s*[-+]\s*\d+\s*[a-zA-Z]`)

// parseTime reads what people pass to date -d.
func parseTime(text string, now time.Time) (time.Time, error) {
	if zoneOrRelative.MatchString(text) {
		return now, fmt.Errorf("%w %q: add a time zone after the time of day", errTime, text)
	}
	at := now
	rest := " " + text + " "
	for {
		m := relative.FindStringSubmatchIndex(rest)
		if m == nil {
			break
		}
		at = moved(at, relative.FindStringSubmatch(rest))
		rest = rest[:m[0]] + " " + rest[m[1]:]
	}
	switch rest = strings.TrimSpace(rest); strings.ToLower(rest) {
	case "", "now", "today":
		return at, nil
	case "yesterday":
		return at.AddDate(0, 0, -1), nil
	case "tomorrow":
		return at.AddDate(0, 0, 1), nil
	}
	base, ok := parseAbsolute(rest, now)
	switch {
	case !ok:
		return at, fmt.Errorf("%w %q: write one such as 2027-01-31 or 2 days ago", errTime, text)
	case at.Equal(now):
		return base, nil
	}
	return parseTime(strings.Replace(text, rest, "", 1), base) // relative parts depend on the month
}

func parseAbsolute(text string, now time.Time) (time.Time, bool) {
	if seconds, err := strconv.ParseFloat(text[1:], 64); err == nil && text[0] == '@' {
		return time.UnixMilli(int64(seconds * 1000)).UTC(), true
	}
	for _, layout := range absolute {
		at, err := time.Parse(layout, text)
		if err == nil && at.Year() == 0 { // only a time of day
			at = time.Date(now.Year(), now.Month(), now.Day(), at.Hour(), at.Minute(), at.Second(), 0, time.UTC)
		}
		if err == nil {
			return at.UTC(), true
		}
	}
	return now, false
}

// moved adds a relative part to a time.
func moved(at time.Time, m []string) time.Time {
	n, _ := strconv.Atoi(m[2]) // digits, or empty
	if m[3] != "" {
		n = 1
	}
	if m[1] == "-" || strings.EqualFold(m[3], "last") {
		n = -n
	}
	if m[5] != "" {
		n = -n
	}
	switch strings.ToLower(m[4]) {
	case "year":
		return at.AddDate(n, 0, 0)
	case "month":
		return at.AddDate(0, n, 0)
	case "fortnight":
		return at.AddDate(0, 0, 14*n)
	case "week":
		return at.AddDate(0, 0, 7*n)
	case "day":
		return at.AddDate(0, 0, n)
	case "hour":
		return at.Add(time.Duration(n) * time.Hour)
	case "minute", "min":
		return at.Add(time.Duration(n) * time.Minute)
	}
	return at.Add(time.Duration(n) * time.Second)
}
