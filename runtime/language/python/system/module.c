// The built-in module _windrow, which the SDK and the modules in lib/ use.
#include "module.h"

#include "clock.h"
#include "derive.h"
#include "host.h"
#include "library.h"
#include "process.h"
#include "socket.h"
#include "thread.h"

static PyObject *host_error; // HostError

// Returns what waits in the host: the rest of an answer, or the envelope.
static PyObject *read_all(void) {
    size_t length = 0, capacity = 4096;
    PyObject *bytes = PyBytes_FromStringAndSize(NULL, capacity);
    while (bytes) {
        int32_t n = host_read(PyBytes_AS_STRING(bytes) + length, capacity - length);
        if (n <= 0) {
            _PyBytes_Resize(&bytes, length);
            break;
        }
        length += n;
        if (length == capacity)
            _PyBytes_Resize(&bytes, capacity *= 2);
    }
    return bytes;
}

static PyObject *raise_host_error(int64_t code) {
    PyObject *bytes = read_all();
    if (!bytes)
        return NULL;
    PyObject *message = PyUnicode_DecodeUTF8(PyBytes_AS_STRING(bytes), PyBytes_GET_SIZE(bytes), "replace");
    PyObject *arguments = message ? Py_BuildValue("(LO)", (long long)code, message) : NULL;
    if (arguments)
        PyErr_SetObject(host_error, arguments);
    Py_XDECREF(arguments);
    Py_XDECREF(message);
    Py_DECREF(bytes);
    return NULL;
}

static PyObject *call(PyObject *module, PyObject *args) {
    int operation;
    Py_buffer data = {0};
    if (!PyArg_ParseTuple(args, "i|y*:call", &operation, &data))
        return NULL;
    int64_t length = host_call(operation, data.buf, data.len);
    if (data.obj)
        PyBuffer_Release(&data);
    if (length < 0)
        return raise_host_error(length);
    PyObject *answer = PyBytes_FromStringAndSize(NULL, length);
    if (answer && length)
        host_read(PyBytes_AS_STRING(answer), length);
    return answer;
}

static PyObject *read_envelope(PyObject *module, PyObject *unused) {
    return read_all();
}

static PyObject *problem_of_connect(PyObject *module, PyObject *unused) {
    const char *text = connect_problem();
    return PyUnicode_DecodeUTF8(text, strlen(text), "replace");
}

static PyObject *is_secure(PyObject *module, PyObject *args) {
    int fd;
    return PyArg_ParseTuple(args, "i:is_secure", &fd) ? PyBool_FromLong(windrow_socket_encrypted(fd)) : NULL;
}

static PyObject *is_host_secure(PyObject *module, PyObject *args) {
    const char *name;
    return PyArg_ParseTuple(args, "s:is_host_secure", &name) ? PyBool_FromLong(host_secure(name)) : NULL;
}

static PyObject *socketpair(PyObject *module, PyObject *unused) {
    int fds[2];
    return (errno = -socket_pair(fds)) ? PyErr_SetFromErrno(PyExc_OSError) : Py_BuildValue("ii", fds[0], fds[1]);
}

static PyObject *get_process_id(PyObject *module, PyObject *unused) { return PyLong_FromLong(process_id()); }

static PyObject *forget_threads(PyObject *module, PyObject *unused) {
    PyOS_BeforeFork();
    threads_forget();
    PyOS_AfterFork_Child();
    Py_RETURN_NONE;
}

static PyObject *set_timer(PyObject *module, PyObject *args) {
    int which, signal;
    double seconds, interval;
    if (!PyArg_ParseTuple(args, "iidd:set_timer", &which, &signal, &seconds, &interval))
        return NULL;
    if (which < 0 || which >= TIMERS || !(seconds >= 0 && seconds < 1e9 && interval >= 0 && interval < 1e9))
        return errno = EINVAL, PyErr_SetFromErrno(PyExc_OSError);
    uint64_t now = monotonic_time();
    struct timer old = timer_set(which, (struct timer){seconds ? now + (uint64_t)(seconds * SECOND) : 0, interval * SECOND, signal});
    return Py_BuildValue("dd", !old.at ? 0 : old.at > now ? (double)(old.at - now) / SECOND : 1e-6, (double)old.interval / SECOND);
}

static PyObject *set_zone(PyObject *module, PyObject *function) {
    clock_set_zone(function == Py_None ? NULL : function);
    Py_RETURN_NONE;
}

static PyObject *allocate(PyObject *module, PyObject *args) {
    unsigned size, alignment;
    void *memory;
    if (!PyArg_ParseTuple(args, "II:allocate", &size, &alignment))
        return NULL;
    if (posix_memalign(&memory, alignment < 16 ? 16 : alignment, size + 1))
        return PyErr_NoMemory();
    return Py_BuildValue("IN", memory, PyMemoryView_FromMemory(memset(memory, 0, size), size, PyBUF_WRITE));
}

static PyObject *start_library(PyObject *module, PyObject *args) {
    unsigned number, data;
    const char *arities;
    Py_ssize_t slots;
    if (!PyArg_ParseTuple(args, "IIy#:start_library", &number, &data, &arities, &slots))
        return NULL;
    return PyLong_FromUnsignedLong(library_start(number, (void *)data, arities, slots));
}

static PyObject *find_symbol(PyObject *module, PyObject *args) {
    const char *name;
    return PyArg_ParseTuple(args, "s:find_symbol", &name) ? PyLong_FromUnsignedLong(runtime_symbol(name)) : NULL;
}

static PyObject *memory_size(PyObject *module, PyObject *unused) { return PyLong_FromSize_t((size_t)sbrk(0)); }

static PyObject *pbkdf2_block(PyObject *module, PyObject *args) {
    const char *key, *first;
    Py_ssize_t key_size, size;
    int iterations;
    if (!PyArg_ParseTuple(args, "y#y#i:pbkdf2_block", &key, &key_size, &first, &size, &iterations))
        return NULL;
    uint8_t block[32];
    if (key_size != 64 || size != sizeof block || iterations < 1)
        return PyErr_Format(PyExc_ValueError, "the key, the block or the iterations are out of range");
    pbkdf2_sha256_block((const uint8_t *)key, memcpy(block, first, size), iterations);
    return PyBytes_FromStringAndSize((char *)block, size);
}

static PyObject *scrypt_block(PyObject *module, PyObject *args) {
    const char *first;
    Py_ssize_t size;
    int n;
    if (!PyArg_ParseTuple(args, "y#i:scrypt_block", &first, &size, &n))
        return NULL;
    if (!size || size % 128 || n < 2)
        return PyErr_Format(PyExc_ValueError, "the block or n are out of range");
    PyObject *block = PyBytes_FromStringAndSize(first, size);
    if (block && !scrypt_mix((uint32_t *)PyBytes_AS_STRING(block), size / 128, n))
        Py_SETREF(block, PyErr_NoMemory());
    return block;
}

static PyMethodDef methods[] = {
    {"call", call, METH_VARARGS, "call(operation, data=b'') -> bytes: perform a host call, or raise HostError(code, message)."},
    {"read", read_envelope, METH_NOARGS, "read() -> bytes: read all bytes that wait, such as the envelope of an attempt."},
    {"connect_problem", problem_of_connect, METH_NOARGS, "connect_problem() -> str: once, why the host has refused the latest connection, or ''."},
    {"is_secure", is_secure, METH_VARARGS, "is_secure(fd) -> bool: whether a socket needs no TLS in the sandbox."},
    {"is_host_secure", is_host_secure, METH_VARARGS, "is_host_secure(name) -> bool: whether all connections to a host need no TLS in the sandbox."},
    {"make_immortal", make_immortal, METH_NOARGS, "make_immortal(): stop counting references to all existing objects, which are never deleted then."},
    {"socketpair", socketpair, METH_NOARGS, "socketpair() -> (fd, fd)"},
    {"getpid", get_process_id, METH_NOARGS, "getpid() -> int: the process id, which differs between attempts."},
    {"forget_threads", forget_threads, METH_NOARGS, "forget_threads(): end all other threads, and run the hooks of a fork."},
    {"create_coroutine", create_coroutine, METH_O, "create_coroutine(function) -> int: the function returns the coroutine to continue."},
    {"current_coroutine", current_coroutine, METH_NOARGS, "current_coroutine() -> int"},
    {"switch_coroutine", switch_coroutine, METH_O, "switch_coroutine(number): continue another one, until that names this one."},
    {"swap_context", swap_context, METH_O, "swap_context(context) -> Context | None: set the context variables, and return the old ones."},
    {"set_timer", set_timer, METH_VARARGS, "set_timer(which, signal, seconds, interval) -> (seconds, interval): as signal.setitimer."},
    {"set_zone", set_zone, METH_O, "set_zone(function): set the local time zone, as clock.h describes."},
    {"allocate", allocate, METH_VARARGS, "allocate(size, alignment) -> (address, memoryview): zeros that are never freed."},
    {"start_library", start_library, METH_VARARGS, "start_library(number, address, arities) -> int: initialize it, and return its first slot."},
    {"find_symbol", find_symbol, METH_VARARGS, "find_symbol(name) -> int: the address or slot of a symbol of the runtime, or 0."},
    {"memory_size", memory_size, METH_NOARGS, "memory_size() -> int: the bytes that malloc has used at most."},
    {"pbkdf2_block", pbkdf2_block, METH_VARARGS, "pbkdf2_block(key, first, iterations) -> bytes: as derive.h describes."},
    {"scrypt_block", scrypt_block, METH_VARARGS, "scrypt_block(block, n) -> bytes: as derive.h describes."},
    {0}};

static struct PyModuleDef definition = {PyModuleDef_HEAD_INIT, .m_name = "_windrow", .m_doc = "Host calls of the sandbox.", .m_size = -1, .m_methods = methods};

PyObject *create_windrow_module(void) {
    PyObject *module = PyModule_Create(&definition);
    host_error = PyErr_NewExceptionWithDoc("_windrow.HostError", "A host call failed: errno is its code, strerror its message.", PyExc_OSError, NULL);
    if (!module || PyModule_AddObjectRef(module, "HostError", host_error) < 0) {
        Py_XDECREF(module);
        return NULL;
    }
    return module;
}
