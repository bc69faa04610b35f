package backup

import (
	"strings"
	"time"
)

// Suffix is the end of the names of backups in a folder.
const Suffix = ".backup"

// Names contain the time of the start, so that they sort by age.
const (
	namePrefix = "windrow-"
	nameTime   = "2006-01-02T15-04-05Z"
)

// Name returns the name in a folder of a backup that a person starts now.
func Name(now time.Time) string { return namePrefix + now.UTC().Format(nameTime) + Suffix }

// ScheduledName returns the name of a scheduled backup that starts now. It contains an id of the
// cluster. So clusters and people can share a folder, and a schedule deletes only its own backups.
func ScheduledName(cluster string, now time.Time) string {
	return namePrefix + cluster + "-" + now.UTC().Format(nameTime) + Suffix
}

// StartOf returns the time in a name that ScheduledName has returned for the same cluster.
func StartOf(cluster, name string) (start time.Time, ok bool) {
	text, ok := strings.CutPrefix(name, namePrefix+cluster+"-")
	text, whole := strings.CutSuffix(text, Suffix)
	start, err := time.Parse(nameTime, text)
	return start, ok && whole && err == nil
}
