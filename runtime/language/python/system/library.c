#include "library.h"

#include <Python.h>

#include "host.h"
#include "log.h"

enum { MAX_LIBRARIES = 512, MAX_SLOTS = 1 << 19 }; // as in runtime/link

// runtime/link defines it.
extern struct linker {
    uint32_t directory;         // first slot of the functions that start libraries
    uint32_t callers;           // first slot of the functions that call another one with values from the memory
    const char *signatures;     // a line for each of them, such as "id>i"
    const char *symbols;        // lines "NAME VALUE …"
    char *end;                  // of the static memory
    uint8_t arities[MAX_SLOTS]; // number of parameters of the function in each slot
} windrow_linker;

void *static_memory_end(void) { return windrow_linker.end + 1; }

PUBLIC void windrow_unresolved(const char *name) { fail("compiled code has called the function %s, which the sandbox does not have", name); }

uint32_t library_start(uint32_t number, void *data, const void *arities, uint32_t slots) {
    uint32_t first = ((uint32_t(*)(void *))(windrow_linker.directory + number % MAX_LIBRARIES))(data);
    memcpy(windrow_linker.arities + first, arities, slots);
    return first;
}

uint32_t runtime_symbol(const char *name) {
    char line[256];
    int length = snprintf(line, sizeof line, "\n%s ", name);
    const char *found = length < (int)sizeof line ? strstr(windrow_linker.symbols, line) : NULL;
    return found ? strtoul(found + length, NULL, 10) : 0;
}

// Python calls all methods with three arguments, but many declare fewer. Only WebAssembly checks that.
void *REPLACE(_PyEM_TrampolineCall_JS)(uintptr_t function, void *a, void *b, void *c) {
    switch (windrow_linker.arities[function]) {
    case 0:
        return ((void *(*)(void))function)();
    case 1:
        return ((void *(*)(void *))function)(a);
    case 2:
        return ((void *(*)(void *, void *))function)(a, b);
    default:
        return ((void *(*)(void *, void *, void *))function)(a, b, c);
    }
}

// The core's handle of dlopen.
struct handle {
    uint32_t unused[7];
    void *file;
    size_t file_size;
    char path[];
};

void __dl_seterr(const char *format, ...);

// Returns the result of a function of the loader, or 0 with a message for dlerror.
static uint32_t call_loader(const char *function, const struct handle *handle, const char *name) {
    PyGILState_STATE state = PyGILState_Ensure();
    PyObject *loader = PyImport_ImportModule("_windrow_loader");
    PyObject *result = loader ? PyObject_CallMethod(loader, function, "zs", handle ? handle->path : NULL, name) : NULL;
    uint32_t value = result ? PyLong_AsUnsignedLong(result) : 0;
    PyObject *error = PyErr_GetRaisedException(), *message = error ? PyObject_Str(error) : NULL;
    if (message)
        __dl_seterr("%s", PyUnicode_AsUTF8(message));
    PyErr_Clear();
    Py_XDECREF(message);
    Py_XDECREF(error);
    Py_XDECREF(result);
    Py_XDECREF(loader);
    PyGILState_Release(state);
    return value;
}

uint32_t REPLACE(_dlopen_js)(struct handle *handle) {
    if (handle->file_size) // the loader reads the file itself
        free(handle->file);
    handle->file = NULL, handle->file_size = 0;
    return call_loader("dlopen", handle, NULL);
}

uint32_t REPLACE(_dlsym_js)(const struct handle *handle, const char *name, int *index) { return call_loader("dlsym", handle, name); }

// libffi's descriptions of types and of calls.
typedef struct ffi_type {
    size_t size;
    uint16_t alignment, type;
    struct ffi_type **elements;
} ffi_type;

typedef struct {
    unsigned abi, nargs;
    ffi_type **arg_types, *rtype;
    unsigned bytes, flags, nfixedargs;
} ffi_cif;

enum { FFI_TYPE_VOID, FFI_TYPE_FLOAT = 2, FFI_TYPE_DOUBLE, FFI_TYPE_LONGDOUBLE, FFI_TYPE_SINT8 = 6, FFI_TYPE_SINT16 = 8, FFI_TYPE_STRUCT = 13, FFI_TYPE_COMPLEX = 15 };
enum { FFI_BAD_ABI = 2 };

// The arguments of a call through libffi, as WebAssembly's conventions for C pass them.
struct call {
    char signature[40];
    uint64_t values[32];
    int count;
};

// A structure with one member is passed like that member.
static const ffi_type *unwrap(const ffi_type *type) {
    while (type->type == FFI_TYPE_STRUCT && type->elements[0] && !type->elements[1])
        type = type->elements[0];
    return type;
}

static char letter(const ffi_type *type) {
    if (type->type == FFI_TYPE_LONGDOUBLE || type->type == FFI_TYPE_COMPLEX)
        fail("ctypes and cffi cannot pass long double or complex numbers in the sandbox");
    return type->type == FFI_TYPE_FLOAT ? 'f' : type->type == FFI_TYPE_DOUBLE ? 'd' : type->size == 8 ? 'l' : 'i';
}

static uint64_t widen(const ffi_type *type, const void *from) {
    uint64_t value = 0;
    memcpy(&value, from, type->size);
    return type->type == FFI_TYPE_SINT8 ? (uint32_t)(int8_t)value : type->type == FFI_TYPE_SINT16 ? (uint32_t)(int16_t)value : value;
}

static void add(struct call *c, char letter, uint64_t value) {
    if (c->count == (int)Py_ARRAY_LENGTH(c->values))
        fail("ctypes and cffi can pass at most %d arguments in the sandbox", c->count);
    c->signature[c->count] = letter;
    c->values[c->count++] = value;
}

static void (*find_caller(const char *signature))(void (*)(void), uint64_t *) {
    uintptr_t slot = windrow_linker.callers;
    for (const char *line = windrow_linker.signatures; *line; line = strchr(line, '\n') + 1, slot++)
        if (!strncmp(line, signature, strlen(signature)) && line[strlen(signature)] == '\n')
            return (void (*)(void (*)(void), uint64_t *))slot;
    fail("ctypes and cffi cannot call a function of the type %s in the sandbox", signature);
}

void REPLACE(ffi_call_js)(const ffi_cif *cif, void (*function)(void), void *result, void **arguments) {
    struct call c = {0};
    const ffi_type *returned = unwrap(cif->rtype);
    if (returned->type == FFI_TYPE_STRUCT)
        add(&c, 'i', (uintptr_t)result);
    uint64_t variadic[cif->nargs + 1]; // such arguments are in the memory
    size_t length = 0;
    for (unsigned i = 0; i < cif->nargs; i++) {
        const ffi_type *type = unwrap(cif->arg_types[i]);
        bool copied = type->type == FFI_TYPE_STRUCT;
        char kind = copied ? 'i' : letter(type);
        uint64_t value = copied ? (uintptr_t)memcpy(alloca(type->size), arguments[i], type->size) : widen(type, arguments[i]);
        size_t size = kind == 'l' || kind == 'd' ? 8 : 4;
        if (i < cif->nfixedargs) {
            add(&c, kind, value);
        } else {
            length = (length + size - 1) / size * size + size;
            memcpy((char *)variadic + length - size, &value, size);
        }
    }
    if (cif->nargs > cif->nfixedargs)
        add(&c, 'i', (uintptr_t)variadic);
    bool has_result = returned->type != FFI_TYPE_VOID && returned->type != FFI_TYPE_STRUCT;
    c.signature[c.count] = '>';
    c.signature[c.count + 1] = has_result ? letter(returned) : 0;
    find_caller(c.signature)(function, c.values);
    if (has_result)
        memcpy(result, c.values, Py_MAX(returned->size, sizeof(long)));
}

// A callback would need a new function in the table. ctypes and cffi raise an exception for this status.
int REPLACE(ffi_prep_closure_loc_js)(void *closure, void *cif, void *function, void *data, void *code) { return FFI_BAD_ABI; }
void *REPLACE(ffi_closure_alloc_js)(size_t size, void **code) { return *code = NULL, malloc(size); }
void REPLACE(ffi_closure_free_js)(void *closure) { free(closure); }
