// A library that another one needs.
int shared_number = 20;

int shared_double(int n) { return 2 * n; }
