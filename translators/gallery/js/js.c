// QuickJS as a WASI command. This file has the few functions that JavaScript cannot have by itself; runtime/ has the rest.
//
// `prepare` runs once, when the module is built, and its memory becomes the module's data. So a run begins with a ready
// interpreter. It must not read arguments, variables or files: libc would remember them.
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <float.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <wasi/api.h>

#include "quickjs.h"

// Of the stack in linear memory. QuickJS throws a RangeError there, before wasmtime's own stack is full.
#define STACK_BYTES_MAX (STACK_BYTES - 64 * 1024)
#define HOST(name) static JSValue host_##name(JSContext *context, JSValueConst self, int count, JSValueConst *args)

static const char RUNTIME[] = {
#embed "runtime.js"
    , 0};

static const char LIBRARIES[] = {
#embed "libraries.js"
};

static JSContext *the_context;
static JSValue on_load, on_start, on_rejection, missed = JS_UNDEFINED;

static JSValue failure(JSContext *context, const char *subject) {
  return JS_ThrowPlainError(context, "%s: %s", subject, strerror(errno));
}

// Of libc: finds the granted folders. That calls the host, so it waits until a script needs them.
void _initialize(void);

static void find_folders(void) {
  static bool are_found;
  if (!are_found) _initialize();
  are_found = true;
}

static int descriptor(JSContext *context, JSValueConst value) {
  int32_t fd = -1;
  JS_ToInt32(context, &fd, value);
  return fd;
}

HOST(read) {
  int fd = descriptor(context, args[0]);
  int64_t offset = -1;
  if (!JS_IsUndefined(args[2]) && JS_ToInt64(context, &offset, args[2])) return JS_EXCEPTION;
  size_t size;
  uint8_t *into = JS_GetUint8Array(context, &size, args[1]);
  if (!into) return JS_EXCEPTION;
  ssize_t got = offset < 0 ? read(fd, into, size) : pread(fd, into, size, offset);
  return got < 0 ? failure(context, "Cannot read") : JS_NewInt32(context, got);
}

HOST(write) {
  int fd = descriptor(context, args[0]);
  size_t size;
  const char *text = JS_IsString(args[1]) ? JS_ToCStringLen(context, &size, args[1]) : NULL;
  const char *bytes = text ? text : (const char *)JS_GetUint8Array(context, &size, args[1]);
  if (!bytes) return JS_EXCEPTION;
  ssize_t put = 0;
  for (size_t at = 0; at < size && put >= 0; at += put) put = write(fd, bytes + at, size - at);
  JS_FreeCString(context, text);
  return put < 0 ? failure(context, "Cannot write") : JS_UNDEFINED;
}

HOST(open) {
  find_folders();
  const char *path = JS_ToCString(context, args[0]);
  if (!path) return JS_EXCEPTION;
  int fd = open(path, O_RDONLY);
  JSValue result = fd < 0 ? failure(context, path) : JS_NewInt32(context, fd);
  JS_FreeCString(context, path);
  return result;
}

HOST(close) {
  close(descriptor(context, args[0]));
  return JS_UNDEFINED;
}

HOST(size) {
  struct stat info;
  bool is_file = fstat(descriptor(context, args[0]), &info) == 0 && S_ISREG(info.st_mode);
  return is_file ? JS_NewInt64(context, info.st_size) : JS_UNDEFINED;
}

HOST(list) {
  find_folders();
  const char *path = JS_ToCString(context, args[0]);
  if (!path) return JS_EXCEPTION;
  DIR *folder = opendir(path);
  JSValue names = folder ? JS_NewArray(context) : failure(context, path);
  JS_FreeCString(context, path);
  if (!folder) return names;
  uint32_t length = 0;
  for (struct dirent *entry; (entry = readdir(folder));) {
    JS_SetPropertyUint32(context, names, length++, JS_NewString(context, entry->d_name));
  }
  closedir(folder);
  return names;
}

static JSValue strings(JSContext *context, __wasi_errno_t (*sizes)(__wasi_size_t *, __wasi_size_t *),
                       __wasi_errno_t (*get)(uint8_t **, uint8_t *)) {
  __wasi_size_t length, size;
  if (sizes(&length, &size)) abort();
  uint8_t **starts = js_malloc(context, length * sizeof *starts + size + 1);
  if (!starts) return JS_EXCEPTION;
  if (get(starts, (uint8_t *)(starts + length))) abort();
  JSValue list = JS_NewArray(context);
  for (uint32_t i = 0; i < length; i++) JS_SetPropertyUint32(context, list, i, JS_NewString(context, (char *)starts[i]));
  js_free(context, starts);
  return list;
}

HOST(args) { return strings(context, __wasi_args_sizes_get, __wasi_args_get); }

HOST(environment) { return strings(context, __wasi_environ_sizes_get, __wasi_environ_get); }

// By table 3-7 of the Unicode Standard. QuickJS's own decoder lets surrogates pass.
static bool is_utf8(const uint8_t *bytes, size_t size) {
  for (size_t at = 0; at < size;) {
    uint8_t first = bytes[at++];
    if (first < 0x80) continue;
    if (first < 0xc2 || first > 0xf4) return false;
    uint8_t low = first == 0xe0 ? 0xa0 : first == 0xf0 ? 0x90 : 0x80;
    uint8_t high = first == 0xed ? 0x9f : first == 0xf4 ? 0x8f : 0xbf;
    for (int more = first < 0xe0 ? 1 : first < 0xf0 ? 2 : 3; more > 0; more--, at++, low = 0x80, high = 0xbf) {
      if (at == size || bytes[at] < low || bytes[at] > high) return false;
    }
  }
  return true;
}

HOST(decode) {
  size_t size;
  const uint8_t *bytes = JS_GetUint8Array(context, &size, args[0]);
  if (!bytes) return JS_EXCEPTION;
  return is_utf8(bytes, size) ? JS_NewStringLen(context, (const char *)bytes, size) : JS_UNDEFINED;
}

// Of legacy/src/lib.rs.
char *decode_legacy(const uint8_t *sample, size_t sample_size, const uint8_t *bytes, size_t *size);

HOST(decodeLegacy) {
  size_t sample_size, size;
  const uint8_t *sample = JS_GetUint8Array(context, &sample_size, args[0]);
  const uint8_t *bytes = JS_GetUint8Array(context, &size, args[1]);
  if (!sample || !bytes) return JS_EXCEPTION;
  char *text = decode_legacy(sample, sample_size, bytes, &size);
  JSValue string = JS_NewStringLen(context, text, size);
  free(text);
  return string;
}

HOST(encode) {
  size_t size;
  const char *text = JS_ToCStringLen(context, &size, args[0]);
  if (!text) return JS_EXCEPTION;
  JSValue bytes = JS_NewUint8ArrayCopy(context, (const uint8_t *)text, size);
  JS_FreeCString(context, text);
  return bytes;
}

HOST(random) {
  size_t size;
  uint8_t *into = JS_GetUint8Array(context, &size, args[0]);
  if (!into) return JS_EXCEPTION;
  if (__wasi_random_get(into, size)) abort();
  return JS_UNDEFINED;
}

static JSValue compiled(JSContext *context, JSValueConst *args, int type) {
  size_t size;
  const char *code = JS_ToCStringLen(context, &size, args[0]);
  const char *name = JS_ToCString(context, args[1]);
  JSValue function = code && name ? JS_Eval(context, code, size, name, type | JS_EVAL_FLAG_COMPILE_ONLY) : JS_EXCEPTION;
  JS_FreeCString(context, code);
  JS_FreeCString(context, name);
  return function;
}

HOST(check) {
  JSValue function = compiled(context, args, JS_EVAL_TYPE_GLOBAL | JS_EVAL_FLAG_ASYNC);
  if (JS_IsException(function)) return function;
  JS_FreeValue(context, function);
  return JS_UNDEFINED;
}

HOST(evaluate) {
  JSValue function = compiled(context, args, JS_EVAL_TYPE_GLOBAL | JS_EVAL_FLAG_ASYNC);
  return JS_IsException(function) ? function : JS_EvalFunction(context, function);
}

HOST(load) {
  JSValue module = compiled(context, args, JS_EVAL_TYPE_MODULE);
  if (JS_IsException(module)) return module;
  JSModuleDef *definition = JS_VALUE_GET_PTR(module);
  JSValue done = JS_EvalFunction(context, module);
  if (JS_IsException(done)) return done;
  JSValue loaded = JS_NewObject(context);
  JS_SetPropertyStr(context, loaded, "done", done);
  JS_SetPropertyStr(context, loaded, "exports", JS_GetModuleNamespace(context, definition));
  return loaded;
}

HOST(runJobs) {
  for (;;) {
    JSContext *failed;
    int ran = JS_ExecutePendingJob(JS_GetRuntime(context), &failed);
    if (ran <= 0) return ran < 0 ? JS_EXCEPTION : JS_UNDEFINED;
  }
}

HOST(exit) { _Exit(descriptor(context, args[0])); }

HOST(listen) {
  on_start = JS_DupValue(context, args[0]);
  on_rejection = JS_DupValue(context, args[1]);
  on_load = JS_DupValue(context, args[2]);
  return JS_UNDEFINED;
}

static void track_rejection(JSContext *context, JSValueConst promise, JSValueConst reason, bool is_handled, void *opaque) {
  JSValueConst args[] = {promise, reason, JS_NewBool(context, is_handled)};
  JS_FreeValue(context, JS_Call(context, on_rejection, JS_UNDEFINED, 3, args));
}

HOST(library) {
  const char *code = LIBRARIES;
  for (int index = descriptor(context, args[0]); index > 0; index--) code += strlen(code) + 1;
  return JS_Eval(context, code, strlen(code), "runtime", JS_EVAL_TYPE_GLOBAL | JS_EVAL_FLAG_STRICT);
}

// The rest serves the patches of tools/gallery/quickjs_patches.ts.
int64_t skipped_ms;
static JSValue last_pattern = JS_UNDEFINED, last_text = JS_UNDEFINED;
static int last_index;

HOST(skip) { return JS_ToInt64(context, &skipped_ms, args[0]) ? JS_EXCEPTION : JS_UNDEFINED; }

void record_match(JSContext *context, JSValueConst pattern, JSValueConst text, int index) {
  JS_FreeValue(context, last_pattern);
  JS_FreeValue(context, last_text);
  last_pattern = JS_DupValue(context, pattern);
  last_text = JS_DupValue(context, text);
  last_index = index;
}

HOST(lastMatch) {
  JSValue parts[] = {JS_DupValue(context, last_pattern), JS_DupValue(context, last_text), JS_NewInt32(context, last_index)};
  return JS_NewArrayFrom(context, 3, parts);
}

// `throws` is false for `typeof name` and `globalThis.name`.
void record_missing_global(JSContext *context, JSAtom name, bool throws) {
  if (JS_IsUndefined(missed) || (!throws && JS_HasProperty(context, missed, name))) return;
  JS_DefinePropertyValue(context, missed, name, JS_NewBool(context, throws), JS_PROP_C_W_E);
}

static JSValue number_of = JS_UNDEFINED, watcher = JS_UNDEFINED;

HOST(parseJson) {
  size_t size;
  const char *text = JS_ToCStringLen(context, &size, args[0]);
  if (!text) return JS_EXCEPTION;
  number_of = args[1];
  JSValue value = JS_ParseJSON(context, text, size, "<input>");
  number_of = JS_UNDEFINED;
  JS_FreeCString(context, text);
  return value;
}

// Undefined where the parser's own value will do. A double holds any 15 digits, with an exponent below 100.
JSValue long_number(JSContext *context, const char *text, size_t size) {
  if (JS_IsUndefined(number_of)) return JS_UNDEFINED;
  bool is_short = size <= 15;
  for (size_t at = 0; is_short && at + 3 < size; at++) {
    if (text[at] == 'e' || text[at] == 'E') is_short = at + 4 == size && (text[at + 1] == '-' || text[at + 1] == '+');
  }
  if (is_short) return JS_UNDEFINED;
  JSValue string = JS_NewStringLen(context, text, size);
  if (JS_IsException(string)) return string;
  JSValue value = JS_Call(context, number_of, JS_UNDEFINED, 1, &string);
  JS_FreeValue(context, string);
  return value;
}

HOST(watchLongNumbers) {
  watcher = JS_DupValue(context, args[0]);
  return JS_UNDEFINED;
}

// Calls a method of the LongNumberWatcher in runtime/host.ts. Undefined until the first long number.
JSValue answer_for_long(JSContext *context, const char *name, JSValueConst value, JSValueConst radix) {
  if (JS_IsUndefined(watcher)) return JS_UNDEFINED;
  JSValueConst args[] = {value, radix};
  JSValue method = JS_GetPropertyStr(context, watcher, name);
  JSValue answer = JS_Call(context, method, watcher, 2, args);
  JS_FreeValue(context, method);
  return answer;
}

// A comparison or a lookup cannot throw, so a refusal ends the run.
static void check_use(JSContext *context, const char *name, JSValueConst value) {
  JSValue refusal = answer_for_long(context, name, value, JS_UNDEFINED);
  if (JS_IsUndefined(refusal)) return;
  const char *text = JS_ToCString(context, JS_IsException(refusal) ? JS_GetException(context) : refusal);
  if (text) write(2, text, strlen(text));
  _Exit(1);
}

void compared_with_rounded(JSContext *context, JSValueConst value) { check_use(context, "compared", value); }

void missed_rounded(JSContext *context, JSValueConst key) { check_use(context, "missed", key); }

void named_by_rounded(JSContext *context, JSValueConst key) { check_use(context, "named", key); }

// A finite number with the digits that V8 gives it. V8 computes them in doubles, so each rounding here must stay as it is.
// Adapted from V8's DoubleToRadixCString, whose licence is in NOTICE.
JSValue text_in_base(JSContext *context, double value, int base) {
  // In base 2, a double has up to 1,024 digits before the point, and 1,074 after it.
  char text[2200], *point = text + sizeof text / 2, *start = point, *end = point + 1;
  double size = fabs(value), whole = floor(size), fraction = size - whole;
  // Digits end where the rest is less than half the distance to the next double.
  double precision = fmax((nextafter(size, INFINITY) - size) / 2, DBL_TRUE_MIN);
  while (fraction >= precision) {
    fraction *= base;
    precision *= base;
    int digit = *end++ = (int)fraction;
    fraction -= digit;
    bool rounds_up = fraction > 0.5 || (fraction == 0.5 && digit % 2 == 1);
    if (!rounds_up || fraction + precision <= 1) continue;
    while (end > point + 1 && end[-1] == base - 1) end--;
    if (end > point + 1) end[-1]++;
    else whole++;
    break;
  }
  for (; whole / base >= 0x1p53; whole /= base) *--start = 0;
  do {
    // The divisions may have left a fraction, which goes with the digit.
    double rest = fmod(whole, base);
    *--start = (int)rest;
    whole = (whole - rest) / base;
  } while (whole > 0);
  if (end == point + 1) end = point;
  for (char *at = start; at < end; at++) *at = at == point ? '.' : "0123456789abcdefghijklmnopqrstuvwxyz"[(int)*at];
  if (value < 0) *--start = '-';
  return JS_NewStringLen(context, start, end - start);
}

// QuickJS pads the arguments of a call to this many.
#define ROW(name, arity) JS_CFUNC_DEF(#name, arity, host_##name)
static const JSCFunctionListEntry FUNCTIONS[] = {
    ROW(read, 3),     ROW(write, 2),       ROW(open, 1),    ROW(close, 1),  ROW(size, 1),   ROW(list, 1),
    ROW(args, 0),     ROW(environment, 0), ROW(decode, 1),  ROW(encode, 1), ROW(random, 1), ROW(check, 2),
    ROW(evaluate, 2), ROW(load, 2),        ROW(runJobs, 0), ROW(exit, 1),   ROW(listen, 3), ROW(library, 1),
    ROW(skip, 1),     ROW(lastMatch, 0), ROW(decodeLegacy, 2), ROW(parseJson, 2), ROW(watchLongNumbers, 1),
};

// Returns, if all went well. Else it says why: the runtime is broken, or there is no memory to report an error with.
static void check_result(JSValue result) {
  if (!JS_IsException(result)) return;
  const char *text = JS_ToCString(the_context, JS_GetException(the_context));
  if (!text || !strcmp(text, "null")) text = "out of memory";
  write(2, text, strlen(text));
  _Exit(1);
}

__attribute__((export_name("prepare"))) void prepare(void) {
  JSRuntime *runtime = JS_NewRuntime();
  JS_SetMaxStackSize(runtime, STACK_BYTES_MAX);
  JS_SetHostPromiseRejectionTracker(runtime, track_rejection, NULL);
  JSContext *context = the_context = JS_NewContext(runtime);
  JSValue host = JS_NewObject(context);
  JS_SetPropertyFunctionList(context, host, FUNCTIONS, sizeof FUNCTIONS / sizeof *FUNCTIONS);
  missed = JS_NewObjectProto(context, JS_NULL);
  JS_SetPropertyStr(context, host, "missed", JS_DupValue(context, missed));
  JS_SetPropertyStr(context, JS_GetGlobalObject(context), "lux9Host", host);
  check_result(JS_Eval(context, RUNTIME, sizeof RUNTIME - 1, "runtime", JS_EVAL_TYPE_GLOBAL | JS_EVAL_FLAG_STRICT));
  // Else the first allocations of each run would set off a collection, which touches every page.
  JS_RunGC(runtime);
  JS_SetGCThreshold(runtime, 4 * 1024 * 1024);
}

static char *script;
static size_t script_size;

// The host writes a script here, and calls load_script before _start. Later runs then begin with an image of the memory.
__attribute__((export_name("script_buffer"))) char *script_buffer(size_t size) {
  script = js_malloc(the_context, script_size = size);
  check_result(script ? JS_UNDEFINED : JS_EXCEPTION);
  return script;
}

__attribute__((export_name("load_script"))) void load_script(void) {
  JSValue text = JS_NewStringLen(the_context, script, script_size);
  check_result(text);
  js_free(the_context, script);
  check_result(JS_Call(the_context, on_load, JS_UNDEFINED, 1, &text));
  JS_FreeValue(the_context, text);
  // As in prepare.
  JSRuntime *runtime = JS_GetRuntime(the_context);
  JSMemoryUsage usage;
  JS_RunGC(runtime);
  JS_ComputeMemoryUsage(runtime, &usage);
  JS_SetGCThreshold(runtime, usage.malloc_size + 4 * 1024 * 1024);
}

__attribute__((export_name("_start"))) void start(void) {
  check_result(JS_Call(the_context, on_start, JS_UNDEFINED, 0, NULL));
}
