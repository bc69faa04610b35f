// Package wording has tests of texts for users: they find confusing phrases, and claims in the
// README without evidence.
package wording
