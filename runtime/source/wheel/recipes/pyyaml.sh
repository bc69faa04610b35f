# With libyaml, PyYAML has its fast CLoader.
build_libraries() {
	debian_source libyaml_0.2.5.orig.tar.gz libyaml
	cmake_library libyaml -DCMAKE_POLICY_VERSION_MINIMUM=3.5 -DBUILD_TESTING=OFF
	license libyaml libyaml/License
}
export PYYAML_FORCE_LIBYAML=1
