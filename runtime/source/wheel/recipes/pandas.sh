patch_source() { patch -p1 <"$recipes/pandas.patch"; }
optimize=-O1 # it is mostly generated code, which takes much longer to compile with -O2
