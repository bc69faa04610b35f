# numpy computes without BLAS. The patch gives it the 64-bit default integers that it has on Linux.
patch_source() { patch -p1 <"$recipes/numpy.patch"; }
settings=(setup-args=-D{allow-noblas=true,blas=none,lapack=none,cpu-baseline=none,cpu-dispatch=none,disable-optimization=true})
optimize="-O2 -msimd128"
