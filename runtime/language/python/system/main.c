// The entry points of the runtime. windrow_load starts Python, so that an image of the memory after it contains a running
// interpreter.
#include <Python.h>

#include "allocator.h"
#include "archive.h"
#include "clock.h"
#include "host.h"
#include "library.h"
#include "log.h"
#include "module.h"
#include "process.h"
#include "thread.h"
#include "tree.h"

// Free memory that the image contains beside the objects in use. An attempt that needs more makes the memory grow. The
// host cannot reuse such an instance.
#define FREE_MEMORY (12 << 20)

void core___wasm_call_ctors(void);

void ENTRY(_initialize)(void) {
    sbrk((char *)static_memory_end() - (char *)sbrk(0)); // the system library lies where the core would begin its heap
    core___wasm_call_ctors();
}

static void configure_paths(PyConfig *config) {
    const wchar_t *search[] = {L"/lib", L"/sdk", L"/app", L"/app/site-packages"};
    config->module_search_paths_set = 1;
    for (size_t i = 0; i < Py_ARRAY_LENGTH(search); i++)
        PyWideStringList_Append(&config->module_search_paths, search[i]);
    PyConfig_SetString(config, &config->stdlib_dir, L"/lib");
    PyConfig_SetString(config, &config->program_name, L"python");
    PyConfig_SetString(config, &config->executable, L"/bin/python");
    PyConfig_SetString(config, &config->base_executable, L"/bin/python");
    wchar_t **prefixes[] = {&config->prefix, &config->exec_prefix, &config->base_prefix, &config->base_exec_prefix};
    for (size_t i = 0; i < Py_ARRAY_LENGTH(prefixes); i++)
        PyConfig_SetString(config, prefixes[i], L"/");
}

static struct node *create(struct node *in, const char *name, bool directory) {
    struct node *n;
    if (tree_create((struct place){in, name, strlen(name)}, directory, 0, &n))
        fail("out of memory");
    return n;
}

static void create_special_files(void) {
    create(tree_root(), "tmp", true)->mode = 01777;
    create(create(tree_root(), "bin", true), "python", false); // module platform reads sys.executable
    struct node *devices = create(tree_root(), "dev", true);
    create(devices, "null", false)->device = NULL_DEVICE;
    create(devices, "random", false)->device = RANDOM_DEVICE;
    create(devices, "urandom", false)->device = RANDOM_DEVICE;
}

static void check(PyStatus status) {
    if (PyStatus_Exception(status))
        fail("Python did not start: %s", status.err_msg);
}

static void start_python(void) {
    create_special_files();
    threads_start();
    PyImport_AppendInittab("_windrow", create_windrow_module);

    PyPreConfig before;
    PyPreConfig_InitIsolatedConfig(&before);
    before.utf8_mode = 1;
    check(Py_PreInitialize(&before));
    allocator_install();

    PyConfig config;
    PyConfig_InitIsolatedConfig(&config);
    config.write_bytecode = 0;
    config.install_signal_handlers = 0;
    config.pathconfig_warnings = 0;
    configure_paths(&config);
    check(Py_InitializeFromConfig(&config));
    PyConfig_Clear(&config);
}

// Mounts the archives that the host has. They stay in memory.
static void mount_archives(void) {
    for (int64_t size; (size = host_call(OP_FILES, NULL, 0)) > 0;) {
        uint8_t *archive = malloc(size);
        if (!archive)
            fail("out of memory: the module's files are too large");
        const char *problem = host_read(archive, size) == size ? archive_mount(archive, size) : "the host did not pass a whole archive";
        if (problem)
            fail("%s", problem);
    }
}

// Calls a function that returns the attempt's exit code. The SDK reports errors in the user's code, so an exception here is
// a fault of the SDK.
static int call_python(const char *module, const char *function) {
    PyObject *m = PyImport_ImportModule(module);
    PyObject *result = m ? PyObject_CallMethod(m, function, NULL) : NULL;
    long code = result ? PyLong_AsLong(result) : -1;
    if (PyErr_Occurred()) {
        PyErr_DisplayException(PyErr_GetRaisedException());
        fail("the Python SDK failed; the log has the traceback");
    }
    Py_DECREF(result);
    Py_DECREF(m);
    log_flush();
    return code;
}

int ENTRY(windrow_load)(void) {
    clock_resume();
    mount_archives();
    if (!Py_IsInitialized())
        start_python();
    int code = call_python("_windrow_image", "prepare");
    if (!code)
        code = call_python("windrow._guest", "load");
    threads_forget();
    void *volatile reserve = malloc(FREE_MEMORY); // volatile, so that the compiler keeps it
    free(reserve);
    clock_pause();
    return code;
}

int ENTRY(windrow_describe)(void) {
    clock_resume();
    return call_python("windrow._guest", "describe");
}

int ENTRY(windrow_run)(void) {
    clock_resume();
    process_forked();
    return call_python("windrow._guest", "run");
}
