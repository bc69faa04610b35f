#pragma once
#include <Python.h>

PyObject *create_windrow_module(void);

// Makes all objects immortal. Python calls it once, when the image is complete.
PyObject *make_immortal(PyObject *module, PyObject *unused);

PyObject *create_coroutine(PyObject *module, PyObject *function);
PyObject *current_coroutine(PyObject *module, PyObject *unused);
PyObject *switch_coroutine(PyObject *module, PyObject *number);
PyObject *swap_context(PyObject *module, PyObject *context);
