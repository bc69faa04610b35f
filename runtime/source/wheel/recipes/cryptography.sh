# cryptography gets its own OpenSSL, as on other platforms.
build_libraries() {
	crate_source openssl-src 300.6.1+3.6.3 crate
	cd crate/openssl
	CC=wasm-cc perl Configure linux-generic32 no-{shared,asm,engine,dso,tests,apps,docs,threads,module,ui-console,quic,async,afalgeng,secure-memory} \
		--with-rand-seed=getrandom -fvisibility=hidden
	make build_generated
	make providers/implementations/rands/seeding/libdefault-lib-rand_unix.o CPPFLAGS=-D__ELF__ # makes it call getentropy
	make -j"$jobs" libcrypto.a libssl.a
	install -D --target-directory="$prefix/include/openssl" include/openssl/*.h
	cp libcrypto.a libssl.a "$prefix/lib/"
	license openssl LICENSE.txt
}
export OPENSSL_DIR=$prefix OPENSSL_STATIC=1 CARGO_PROFILE_RELEASE_OPT_LEVEL=s
