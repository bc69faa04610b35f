changes=$recipes/pandas.patch
if [[ ${archive##*/} == pandas-2.* ]]; then
	changes=$recipes/pandas-2.patch constraints=$work/constraints.txt
	sed 's/^cython==.*/cython==3.1.8/' "$recipes/constraints.txt" >"$constraints" # its wheels for Linux are built with 3.1, too
fi
patch_source() { patch -p1 <"$changes"; }
optimize=-O1 # it is mostly generated code, which takes much longer to compile with -O2
