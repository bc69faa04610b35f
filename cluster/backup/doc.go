// Package backup reads and writes backup files. A backup contains the replicated
// state of a cluster and all its blobs.
//
// A file starts with a line that names the format. Frames follow:
//
//	frame  length u32, crc32c of the body u32 (both little-endian), body
//	body   kind, then its content
//
// The first frame describes the backup. Entries follow: one for each blob, and
// one for the state. An entry has a head, data and an end with the SHA-256 of
// its data. The last frame marks a complete backup, and says what it lacks. So a
// reader notices every missing or changed byte.
//
// If a transfer breaks off, the file can be continued after any entry. The
// continuation starts with another description instead of the first line. Blobs
// can occur twice then.
package backup
