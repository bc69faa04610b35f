// An allocator for Python's small objects. The core is built without one, and malloc is up to twice as slow.
#pragma once

void allocator_install(void); // before Python starts
// Leaves the existing pools alone from now on. Otherwise attempts would fill gaps all over the image, and write to many pages.
void allocator_freeze(void);
