// Package smoke sends one task of each kind through a real cluster, and kills its leader. It is the only
// end-to-end test of the quick make test.
package smoke
