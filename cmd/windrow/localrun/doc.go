// Package localrun runs code in a sandbox on this machine: to replay a failed attempt, or to check a project before its import.
package localrun
