#include "native.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "archive.h"
#include "digits.h"
#include "host.h"
#include "modules.h"
#include "sdk.h"
#include "text.h"

#define ARGUMENTS JSContext *ctx, JSValueConst self, int argc, JSValueConst *argv
#define UNUSED (void)self, (void)argc, (void)argv

static uint64_t random_state[2];

// pending returns all bytes that the host has for the guest.
static JSValue pending(JSContext *ctx)
{
	uint8_t *bytes = NULL;
	size_t have = 0, capacity = 0;
	for (;;) {
		if (have == capacity) {
			capacity = capacity ? 2 * capacity : 4096;
			uint8_t *more = js_realloc(ctx, bytes, capacity);
			if (!more) {
				js_free(ctx, bytes);
				return JS_EXCEPTION;
			}
			bytes = more;
		}
		int32_t n = host_read(bytes + have, capacity - have);
		if (n <= 0)
			break;
		have += n;
	}
	JSValue buffer = JS_NewArrayBufferCopy(ctx, bytes, have);
	js_free(ctx, bytes);
	return buffer;
}

// bytes_of finds the bytes of an ArrayBuffer or a typed array. They belong to the
// value. It returns -1 with an exception for any other value.
static int bytes_of(JSContext *ctx, JSValueConst value, uint8_t **bytes, size_t *size)
{
	size_t offset, length, whole;
	JSValue buffer = JS_GetTypedArrayBuffer(ctx, value, &offset, &length, NULL);
	if (JS_IsException(buffer)) {
		JS_FreeValue(ctx, JS_GetException(ctx));
		*bytes = JS_GetArrayBuffer(ctx, size, value);
		return JS_HasException(ctx) ? -1 : 0;
	}
	*bytes = JS_GetArrayBuffer(ctx, &whole, buffer) + offset;
	*size = length;
	JS_FreeValue(ctx, buffer); // the typed array still holds it
	return 0;
}

// call(op, data) calls an operation of the host. It returns the answer, or the
// number of the error if the host refused.
static JSValue native_call(ARGUMENTS)
{
	int32_t op;
	size_t size = 0;
	if (JS_ToInt32(ctx, &op, argv[0]))
		return JS_EXCEPTION;
	int64_t n;
	if (argc < 2 || JS_IsUndefined(argv[1])) {
		n = host_call(op, NULL, 0);
	} else if (JS_IsString(argv[1])) {
		const char *text = JS_ToCStringLen(ctx, &size, argv[1]);
		if (!text)
			return JS_EXCEPTION;
		n = host_call(op, text, size);
		JS_FreeCString(ctx, text);
	} else {
		uint8_t *bytes;
		if (bytes_of(ctx, argv[1], &bytes, &size))
			return JS_EXCEPTION;
		n = host_call(op, bytes, size);
	}
	(void)self;
	return n < 0 ? JS_NewInt64(ctx, n) : pending(ctx);
}

// read() returns all bytes that the host has for the guest.
static JSValue native_read(ARGUMENTS)
{
	UNUSED;
	return pending(ctx);
}

// file(path) returns the content of a file, or undefined.
static JSValue native_file(ARGUMENTS)
{
	UNUSED;
	const char *path = JS_ToCString(ctx, argv[0]);
	if (!path)
		return JS_EXCEPTION;
	const struct file *f = archive_find(path);
	JS_FreeCString(ctx, path);
	return f ? JS_NewArrayBufferCopy(ctx, f->data, f->size) : JS_UNDEFINED;
}

// exists(path) returns "file", "folder" or undefined.
static JSValue native_exists(ARGUMENTS)
{
	UNUSED;
	const struct file *first;
	const char *path = JS_ToCString(ctx, argv[0]);
	if (!path)
		return JS_EXCEPTION;
	const char *kind = archive_find(path) ? "file" : archive_below(path, &first) ? "folder" : NULL;
	JS_FreeCString(ctx, path);
	return kind ? JS_NewString(ctx, kind) : JS_UNDEFINED;
}

// files(folder) returns the paths of all files below a folder, sorted.
static JSValue native_files(ARGUMENTS)
{
	UNUSED;
	const struct file *first;
	const char *path = JS_ToCString(ctx, argv[0]);
	if (!path)
		return JS_EXCEPTION;
	size_t n = archive_below(path, &first);
	JS_FreeCString(ctx, path);
	JSValue list = JS_NewArray(ctx);
	for (size_t i = 0; i < n && !JS_IsException(list); i++)
		JS_SetPropertyUint32(ctx, list, i, JS_NewString(ctx, first[i].path));
	return list;
}

// decode(bytes, fatal) returns the text of UTF-8. Invalid parts become U+FFFD, or an
// exception if fatal.
static JSValue native_decode(ARGUMENTS)
{
	UNUSED;
	size_t size;
	uint8_t *bytes;
	int wrong;
	if (bytes_of(ctx, argv[0], &bytes, &size))
		return JS_EXCEPTION;
	if (!size)
		return JS_NewString(ctx, "");
	uint8_t *text = js_malloc(ctx, 3 * size);
	if (!text)
		return JS_EXCEPTION;
	size = text_repair(text, bytes, size, &wrong);
	JSValue result = wrong && JS_ToBool(ctx, argv[1]) ? JS_ThrowTypeError(ctx, "the bytes are not valid UTF-8")
							  : JS_NewStringLen(ctx, (char *)text, size);
	js_free(ctx, text);
	return result;
}

// encode(text) returns the text as UTF-8. The text must be well formed.
static JSValue native_encode(ARGUMENTS)
{
	UNUSED;
	size_t size;
	const char *text = JS_ToCStringLen(ctx, &size, argv[0]);
	if (!text)
		return JS_EXCEPTION;
	JSValue buffer = JS_NewArrayBufferCopy(ctx, (const uint8_t *)text, size);
	JS_FreeCString(ctx, text);
	return buffer;
}

// toHex(bytes) and toBase64(bytes) return a text.
static JSValue native_to_digits(ARGUMENTS, int bits)
{
	UNUSED;
	size_t size;
	uint8_t *bytes;
	if (bytes_of(ctx, argv[0], &bytes, &size))
		return JS_EXCEPTION;
	if (size >= 1 << 30)
		return JS_ThrowRangeError(ctx, "string too long");
	char *text = js_malloc(ctx, 2 * size + 2);
	if (!text)
		return JS_EXCEPTION;
	JSValue result = JS_NewStringLen(ctx, text, digits_encode(text, bytes, size, bits));
	js_free(ctx, text);
	return result;
}

// fromHex(text) and fromBase64(text) return an ArrayBuffer.
static JSValue native_from_digits(ARGUMENTS, int bits)
{
	UNUSED;
	size_t size;
	const char *text = JS_ToCStringLen(ctx, &size, argv[0]);
	uint8_t *bytes = text ? js_malloc(ctx, size + 1) : NULL;
	JSValue buffer = bytes ? JS_NewArrayBufferCopy(ctx, bytes, digits_decode(bytes, text, size, bits)) : JS_EXCEPTION;
	js_free(ctx, bytes);
	JS_FreeCString(ctx, text);
	return buffer;
}

// fill(bytes) fills a typed array with random bytes.
static JSValue native_fill(ARGUMENTS)
{
	UNUSED;
	size_t size;
	uint8_t *bytes;
	if (bytes_of(ctx, argv[0], &bytes, &size))
		return JS_EXCEPTION;
	for (size_t at = 0; at < size; at += 256) // getentropy's limit
		if (getentropy(bytes + at, size - at < 256 ? size - at : 256))
			return JS_ThrowInternalError(ctx, "no random numbers");
	return JS_UNDEFINED;
}

void native_seed(void)
{
	do
		getentropy(random_state, sizeof random_state);
	while (!random_state[0] && !random_state[1]);
}

// math_random replaces Math.random, whose seed cannot be changed. It is xorshift128+.
static JSValue math_random(ARGUMENTS)
{
	UNUSED;
	uint64_t a = random_state[0], b = random_state[1];
	random_state[0] = b;
	a ^= a << 23;
	random_state[1] = a ^ b ^ (a >> 17) ^ (b >> 26);
	return JS_NewFloat64(ctx, (double)((random_state[1] + b) >> 11) * 0x1p-53);
}

// now() returns the milliseconds of a monotonic clock.
static JSValue native_now(ARGUMENTS)
{
	UNUSED;
	struct timespec t;
	clock_gettime(CLOCK_MONOTONIC, &t);
	return JS_NewFloat64(ctx, t.tv_sec * 1e3 + t.tv_nsec / 1e6);
}

// sleep(ms) waits.
static JSValue native_sleep(ARGUMENTS)
{
	UNUSED;
	double ms;
	if (JS_ToFloat64(ctx, &ms, argv[0]))
		return JS_EXCEPTION;
	if (ms > 0) {
		struct timespec t = {.tv_sec = ms / 1e3, .tv_nsec = fmod(ms, 1e3) * 1e6};
		nanosleep(&t, NULL);
	}
	return JS_UNDEFINED;
}

// runJobs() runs the callbacks of settled promises until there are no more.
static JSValue native_run_jobs(ARGUMENTS)
{
	UNUSED;
	JSContext *of;
	int n;
	while ((n = JS_ExecutePendingJob(JS_GetRuntime(ctx), &of)) > 0)
		;
	return n < 0 ? JS_EXCEPTION : JS_UNDEFINED;
}

// evaluate(source, path) runs a script and returns its value.
static JSValue native_evaluate(ARGUMENTS)
{
	UNUSED;
	size_t size;
	const char *source = JS_ToCStringLen(ctx, &size, argv[0]), *path = JS_ToCString(ctx, argv[1]);
	JSValue v = source && path ? JS_Eval(ctx, source, size, path, JS_EVAL_TYPE_GLOBAL) : JS_EXCEPTION;
	JS_FreeCString(ctx, source);
	JS_FreeCString(ctx, path);
	return v;
}

// import(path) runs a module without top-level await, and returns its namespace.
static JSValue native_import(ARGUMENTS)
{
	UNUSED;
	const char *path = JS_ToCString(ctx, argv[0]);
	JSValue module = path ? modules_import(ctx, path) : JS_EXCEPTION;
	JS_FreeCString(ctx, path);
	return module;
}

// install(methods) sets the methods that sdk.h lists.
static JSValue native_install(ARGUMENTS)
{
	UNUSED;
	sdk_install(ctx, argv[0]);
	modules_resolve(ctx);
	return JS_UNDEFINED;
}

static const JSCFunctionListEntry functions[] = {
	JS_CFUNC_DEF("call", 2, native_call),         JS_CFUNC_DEF("read", 0, native_read),
	JS_CFUNC_DEF("file", 1, native_file),         JS_CFUNC_DEF("exists", 1, native_exists),
	JS_CFUNC_DEF("files", 1, native_files),       JS_CFUNC_DEF("decode", 2, native_decode),
	JS_CFUNC_DEF("encode", 1, native_encode),     JS_CFUNC_DEF("fill", 1, native_fill),
	JS_CFUNC_DEF("now", 0, native_now),           JS_CFUNC_DEF("sleep", 1, native_sleep),
	JS_CFUNC_DEF("runJobs", 0, native_run_jobs),  JS_CFUNC_DEF("evaluate", 2, native_evaluate),
	JS_CFUNC_DEF("import", 1, native_import),
	JS_CFUNC_DEF("install", 1, native_install),
	JS_CFUNC_MAGIC_DEF("toHex", 1, native_to_digits, HEX),
	JS_CFUNC_MAGIC_DEF("fromHex", 1, native_from_digits, HEX),
	JS_CFUNC_MAGIC_DEF("toBase64", 1, native_to_digits, BASE64),
	JS_CFUNC_MAGIC_DEF("fromBase64", 1, native_from_digits, BASE64),
};

static int set_exports(JSContext *ctx, JSModuleDef *m)
{
	return JS_SetModuleExportList(ctx, m, functions, sizeof functions / sizeof *functions);
}

JSModuleDef *native_module(JSContext *ctx, const char *name)
{
	JSModuleDef *m = JS_NewCModule(ctx, name, set_exports);
	if (!m || JS_AddModuleExportList(ctx, m, functions, sizeof functions / sizeof *functions))
		return NULL;
	JSValue global = JS_GetGlobalObject(ctx), math = JS_GetPropertyStr(ctx, global, "Math");
	JS_DefinePropertyValueStr(ctx, math, "random", JS_NewCFunction(ctx, math_random, "random", 0),
				  JS_PROP_WRITABLE | JS_PROP_CONFIGURABLE);
	JS_FreeValue(ctx, math);
	JS_FreeValue(ctx, global);
	return m;
}
