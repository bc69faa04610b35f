// A library for tests. Each function returns a text that a native build returns, too, or else ends its attempt.
#include <csetjmp>
#include <cstdlib>
#include <functional>
#include <pthread.h>
#include <stdexcept>
#include <string>
#include <unistd.h>
#include <vector>

#define CALLED __attribute__((noinline)) static

static std::string said;
static std::jmp_buf place;
static volatile int zero;
static int forks, calls;

struct Guard {
    const char *name;
    ~Guard() { said += name; }
};

// Its destructor throws and catches while another exception is under way.
struct Nested {
    ~Nested() {
        try {
            throw 1.5;
        } catch (double) {
            said += "n";
        }
    }
};

CALLED double fail(int depth) {
    Guard g{"~"};
    return depth ? 2 * fail(depth - 1) : throw std::runtime_error("own");
}

CALLED void jump(int depth) { depth ? jump(depth - 1) : std::longjmp(place, 7); }

static void attempt(const std::function<void()> &f) {
    try {
        f();
        said += "returned";
    } catch (int n) {
        said += std::to_string(n);
    } catch (const std::logic_error &) {
        said += "logic";
    } catch (const std::exception &e) {
        said += e.what();
    }
    said += ' ';
}

__attribute__((constructor)) static void start() { pthread_atfork(nullptr, nullptr, [] { forks++; }); }

extern "C" {
extern int shared_number;
int shared_double(int), nobody_defines(int);

const char *unwind() {
    attempt([] { fail(2); });
    attempt([] { std::vector<int>().at(zero); });
    attempt([] { std::stoi(std::string(zero + 1, 'x')); }); // thrown within the interpreter's C++ library
    attempt([] { Nested n; throw 3; });
    attempt([] { try { fail(0); } catch (...) { said += "again"; throw; } });
    attempt([] { try { throw 4; } catch (int) { try { fail(0); } catch (...) {} throw; } });
    attempt([] { std::exception_ptr p; try { throw 5; } catch (...) { p = std::current_exception(); } std::rethrow_exception(p); });
    attempt([] {});
    return said.c_str();
}

int jumps() {
    if (int got = setjmp(place))
        return got;
    jump(3);
    return 0;
}

int uses_other() { return shared_double(++shared_number); }
int counts() { return 10 * forks + ++calls; }
int process() { return getpid(); }

int escapes() { return fail(0); }
int unresolved() { return nobody_defines(1); }
int exits() { std::exit(0); }
int spins() { while (!zero) {} return 0; }
}
