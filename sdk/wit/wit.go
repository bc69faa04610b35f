// Package wit contains windrow:task, the WIT package for tasks that are components.
package wit

import _ "embed" // for Task

// Task is the text of task.wit.
//
//go:embed task.wit
var Task string
