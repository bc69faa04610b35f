// Package fileset chooses the files of a user's project that an archive gets, and reads its small text files.
//
// A set of files is a map from slash-separated names in the archive to paths on this machine.
package fileset
