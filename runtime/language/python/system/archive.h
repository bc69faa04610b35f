#pragma once
#include <stddef.h>
#include <stdint.h>

// Adds the files of a tar archive to the tree, at the root. The files use the bytes of
// the archive, so these must never move. A file replaces one of the same name.
// Returns NULL, or what is wrong with the archive.
const char *archive_mount(const uint8_t *tar, size_t size);
