# The interpreter contains libffi, so cffi needs only its headers.
build_libraries() {
	debian_source libffi_3.8.0.orig.tar.gz libffi
	cp libffi/src/wasm/ffitarget.h "$prefix/include/"
	sed -E 's/@TARGET@/wasm32/; s/@HAVE_LONG_DOUBLE@/1/; s/@\w+@/0/' libffi/include/ffi.h.in >"$prefix/include/ffi.h"
}
