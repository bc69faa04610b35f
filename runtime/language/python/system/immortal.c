// Makes the objects of an image immortal, so that attempts do not count references
// to them. Counting would write to most pages of the image, and each written page must
// be copied back after the attempt.
#include "allocator.h"
#include "module.h"

struct stack {
    PyObject **objects;
    size_t length, capacity;
    int full; // memory was exhausted
};

static int push(PyObject *object, void *arg) {
    struct stack *stack = arg;
    if (!object || _Py_IsImmortal(object) || stack->full)
        return 0;
    if (stack->length == stack->capacity) {
        size_t capacity = stack->capacity ? stack->capacity * 2 : 4096;
        PyObject **objects = realloc(stack->objects, capacity * sizeof *objects);
        if (!objects) {
            stack->full = 1; // the other objects stay as they are, which only costs time
            return 0;
        }
        stack->objects = objects;
        stack->capacity = capacity;
    }
    stack->objects[stack->length++] = object;
    return 0;
}

// A frame belongs to running code, which checks its reference count.
static int is_running(PyObject *object) {
    return PyFrame_Check(object) || PyGen_Check(object) || PyCoro_CheckExact(object) || PyAsyncGen_CheckExact(object);
}

// Code objects are the only containers that the garbage collector does not know.
static void push_code(PyCodeObject *code, struct stack *stack) {
    PyObject *parts[] = {code->co_consts,   code->co_names, code->co_localsplusnames, code->co_localspluskinds, code->co_filename,
                         code->co_name,     code->co_qualname, code->co_linetable, code->co_exceptiontable};
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++)
        push(parts[i], stack);
}

static int visit(PyObject *object, void *arg) {
    struct stack *stack = arg;
    push(object, stack);
    while (stack->length) {
        PyObject *next = stack->objects[--stack->length];
        if (_Py_IsImmortal(next) || is_running(next))
            continue;
        next->ob_refcnt = _Py_IMMORTAL_INITIAL_REFCNT;
        if (PyCode_Check(next))
            push_code((PyCodeObject *)next, stack);
        else if (Py_TYPE(next)->tp_traverse)
            Py_TYPE(next)->tp_traverse(next, push, stack);
    }
    return 1; // continue with the next object
}

PyObject *make_immortal(PyObject *module, PyObject *unused) {
    struct stack stack = {0};
    PyUnstable_GC_VisitObjects(visit, &stack);
    free(stack.objects);
    allocator_freeze();
    Py_RETURN_NONE;
}
