// Coroutines for Python, on which the SDK builds the package greenlet. That package itself would have to copy the engine's stack.
#include "module.h"
#include "thread.h"

// Gives the interpreter the frames and the exceptions of a coroutine.
static void restore(PyThreadState *to, const PyThreadState *from) {
    to->current_frame = from->current_frame;
    to->exc_info = from->exc_info;
    to->exc_state = from->exc_state;
    to->datastack_chunk = from->datastack_chunk;
    to->datastack_top = from->datastack_top;
    to->datastack_limit = from->datastack_limit;
    to->py_recursion_remaining = from->py_recursion_remaining;
    to->delete_later = from->delete_later;
    PyUnstable_ThreadState_SetStackProtection(to, thread_stack().lowest, thread_stack().size);
}

static int run(void *function) {
    PyThreadState *state = PyThreadState_Get();
    restore(state, &(PyThreadState){.exc_info = &state->exc_state, .py_recursion_remaining = state->py_recursion_limit});
    PyObject *result = PyObject_CallNoArgs(function);
    int next = result ? PyLong_AsInt(result) : -1;
    Py_XDECREF(result);
    Py_DECREF(function);
    if (next == coroutine_current() || !coroutine_exists(next))
        Py_FatalError("a greenlet has ended without another one to continue");
    PyObjectArenaAllocator frames;
    PyObject_GetArenaAllocator(&frames);
    if (state->datastack_chunk)
        frames.free(frames.ctx, state->datastack_chunk, state->datastack_chunk->size);
    return next;
}

PyObject *create_coroutine(PyObject *module, PyObject *function) {
    int number = coroutine_create(run, function);
    if (number < 0)
        return PyErr_Format(PyExc_MemoryError, "there are too many greenlets and threads: run fewer at the same time, or raise the task's memory");
    Py_INCREF(function);
    return PyLong_FromLong(number);
}

PyObject *current_coroutine(PyObject *module, PyObject *unused) { return PyLong_FromLong(coroutine_current()); }

PyObject *switch_coroutine(PyObject *module, PyObject *argument) {
    int number = PyLong_AsInt(argument);
    if (!coroutine_exists(number))
        return PyErr_Format(PyExc_RuntimeError, "this thread has no such coroutine");
    PyThreadState *state = PyThreadState_Get(), saved = *state;
    coroutine_switch(number);
    restore(state, &saved);
    Py_RETURN_NONE;
}

PyObject *swap_context(PyObject *module, PyObject *context) {
    if (context != Py_None && !PyContext_CheckExact(context))
        return PyErr_Format(PyExc_TypeError, "greenlet context must be a contextvars.Context or None");
    PyThreadState *state = PyThreadState_Get();
    PyObject *old = state->context;
    state->context = context == Py_None ? NULL : Py_NewRef(context);
    state->context_ver++;
    return old ? old : Py_None;
}
