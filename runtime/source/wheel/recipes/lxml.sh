build_libraries() {
	debian_source libxml2_2.15.4+dfsg.orig.tar.xz libxml2
	cmake_library libxml2 -DLIBXML2_WITH_{PYTHON,THREADS,MODULES,PROGRAMS,TESTS}=OFF -DLIBXML2_WITH_{ZLIB,SCHEMATRON}=ON -DIconv_IS_BUILT_IN=ON \
		-DCMAKE_INSTALL_SYSCONFDIR=/etc
	license libxml2 libxml2/Copyright

	debian_source libxslt_1.1.45.orig.tar.xz libxslt
	cmake_library libxslt -DLIBXSLT_WITH_{PYTHON,THREADS,MODULES,PROGRAMS,TESTS,CRYPTO}=OFF -DIconv_IS_BUILT_IN=ON
	license libxslt libxslt/Copyright
}
export CPPFLAGS=-I$prefix/include/libxml2
optimize=-O1 # for the generated code of lxml itself
