// Package nodejs runs the same tasks in Node.js and on a node, and compares their results and effects.
// make nodejs-suite adds the jobs that need npm packages and databases.
package nodejs
