// Package conformance tests that canvases behave as documented by Celery,
// except where docs/guides/canvas.md differs. A small sequential model predicts the
// outcome of each task in a canvas. The tests compare it with the outcome of
// fixed and random canvases. They run on a node in the test's process, and on
// processes that are killed meanwhile.
package conformance
