// Package readme checks that the claims in the README name evidence that exists.
package readme
