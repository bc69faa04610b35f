// The SDK's methods, which this guest calls.
//   load()                            imports the user's module; returns 0, or 1 after FAIL
//   describe(), run()                 as the exports in docs/reference/abi.md
//   resolve(name, importer)           returns the path of an imported module
//   source(path)                      returns its source
//   meta(object, path)                completes its import.meta
//   reject(promise, reason, handled)  receives each promise that is rejected without a
//                                     handler, and again if it gets one later
#pragma once
#include "quickjs.h"

// sdk_install sets the object that has these methods.
void sdk_install(JSContext *ctx, JSValueConst methods);

// sdk_installed reports whether there is one.
int sdk_installed(void);

// sdk_call calls a method.
JSValue sdk_call(JSContext *ctx, const char *method, int argc, JSValueConst *argv);
