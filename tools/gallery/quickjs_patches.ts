/** Our changes to the source of QuickJS-ng: in each unit, a text that occurs once and the code to put before it. */
const PATCHES: Readonly<Record<string, readonly (readonly [string, string])[]>> = {
  // QuickJS tries /^x/ at every position, so a tokenizer that matches the rest of its input takes quadratic time.
  libregexp: [[
    "uint8_t *lre_compile(int *plen,",
    `/* Whether every way from here begins with ^, without the flag m. */
static bool re_is_anchored(const uint8_t *pc)
{
    for (;; pc += reopcode_info[*pc].size) {
        if (*pc == REOP_split_goto_first || *pc == REOP_split_next_first) {
            int32_t offset = get_u32(pc + 1);
            if (offset <= 0 || !re_is_anchored(pc + 5 + offset))
                return false;
        } else if (*pc != REOP_save_start) {
            return *pc == REOP_line_start;
        }
    }
}
`,
  ], [
    "    register_count = compute_register_count(",
    `    /* Jump over the loop that tries the later positions. */
    if (!is_sticky && re_is_anchored(s->byte_code.buf + RE_HEADER_LEN + 5 + 1 + 5))
        s->byte_code.buf[RE_HEADER_LEN] = REOP_goto;
`,
  ]],
  quickjs: [[
    // For RegExp.$1, which would be undefined.
    "    if (rc != 1) {\n        if (rc >= 0) {",
    `    void record_match(JSContext *, JSValueConst, JSValueConst, int);
    if (rc == 1) record_match(ctx, this_val, str_val, (capture[0] - str_buf) >> shift);
`,
  ], [
    "        if (ret != 1) {\n            if (ret >= 0) {",
    `        void record_match(JSContext *, JSValueConst, JSValueConst, int);
        if (ret == 1) record_match(ctx, this_val, str_val, (capture[0] - str_buf) >> shift);
`,
  ], [
    // Code that compares the clock with its timers, as a debounce does, would wait for ever.
    "js__gettimeofday_us() / 1000;",
    "({ extern int64_t skipped_ms; skipped_ms; }) + ",
  ], [
    // RFC 3339 and V8 take these letters of a date in either case.
    "        if (c != 0x2028 && c != 0x2029 && lre_is_space(c))",
    "        if (c == 't' || c == 'z') c -= 'a' - 'A';\n",
  ], [
    // A package may catch the error for a missing global, and go on to a wrong answer.
    "    if (unlikely(throw_ref_error)) {\n        return JS_ThrowReferenceErrorNotDefined(",
    `    void record_missing_global(JSContext *, JSAtom, bool);
    if (unlikely(tag == JS_TAG_OBJECT && JS_VALUE_GET_PTR(obj) == JS_VALUE_GET_PTR(ctx->global_obj)))
        record_missing_global(ctx, prop, throw_ref_error);
`,
  ], [
    // A long joined string has another tag than a plain one, so == would call equal strings different.
    "tag1 == tag2) {\n        res = js_strict_eq2(ctx, op1, op2, JS_EQ_STRICT);",
    "(tag_is_string(tag1) && tag_is_string(tag2)) || ",
  ], [
    // For the same reason, < would round such a string to a double before it compares it with a BigInt.
    "        if ((((tag1 == JS_TAG_BIG_INT || tag1 == JS_TAG_SHORT_BIG_INT) &&\n              tag2 == JS_TAG_STRING) ||",
    `        if (tag_is_string(tag1)) tag1 = JS_TAG_STRING;
        if (tag_is_string(tag2)) tag2 = JS_TAG_STRING;
`,
  ], [
    // Of two negative numbers, the one with more digits is the smaller. QuickJS would say that -100n > -2.5.
    "        if (f != e) {\n            if (f < e)",
    "        if (f != e && a_sign) return f < e ? 1 : -1;\n",
  ], [
    // For the CommonJS files in a bundle: see translators/sdk/script/sloppy_mode.ts.
    '        if (!strcmp(str, "use strict")) {',
    '        if (!strcmp(str, "lux9 sloppy")) s->cur_func->is_strict_mode = false;\n',
  ], [
    // The language leaves the digits in other bases to the engine, and packages make identifiers of them.
    "    flags = JS_DTOA_FORMAT_FREE;\n    if (base != 10)",
    `    JSValue text_in_base(JSContext *, double, int);
    if (base != 10 && isfinite(d)) return text_in_base(ctx, d, base);
`,
  ], [
    // For runtime/numbers.ts. A reviver would cost a call and a record for every value of the input.
    "        val = s->token.u.num.val;\n        if (pr) {",
    `        ;
        JSValue long_number(JSContext *, const char *, size_t);
        val = long_number(ctx, (const char *)s->token.ptr, s->buf_ptr - s->token.ptr);
        if (JS_IsException(val)) goto fail;
        if (JS_IsUndefined(val))
`,
  ], [
    // This and the next two notice when a script compares a long number of its input with a rounded one.
    "static int js_compare_bigint(JSContext *ctx,",
    `static void check_rounded(JSContext *ctx, JSValueConst value, JSValueConst other)
{
    void compared_with_rounded(JSContext *, JSValueConst);
    double rounded = JS_VALUE_GET_FLOAT64(other);
    if (JS_VALUE_GET_TAG(value) == JS_TAG_BIG_INT) {
        if (fabs(rounded) >= 0x1p53 && isfinite(rounded) && js_bigint_to_float64(ctx, JS_VALUE_GET_PTR(value)) == rounded)
            compared_with_rounded(ctx, value);
    } else if (JS_GetClassID(value) == JS_CLASS_NUMBER) {
        JSValue held = JS_VALUE_GET_OBJ(value)->u.object_data;
        if (JS_VALUE_GET_NORM_TAG(held) == JS_TAG_FLOAT64 && JS_VALUE_GET_FLOAT64(held) == rounded)
            compared_with_rounded(ctx, value);
    }
}
#define CHECK_ROUNDED() \\
    if (tag1 != tag2 && tag1 == JS_TAG_FLOAT64) check_rounded(ctx, op2, op1); \\
    else if (tag1 != tag2 && tag2 == JS_TAG_FLOAT64) check_rounded(ctx, op1, op2)
`,
  ], [
    "    if ((tag1 == JS_TAG_SHORT_BIG_INT || tag1 == JS_TAG_INT) &&\n        (tag2 == JS_TAG_SHORT_BIG_INT || tag2 == JS_TAG_INT)) {",
    "    CHECK_ROUNDED();\n",
  ], [
    "    switch(tag1) {\n    case JS_TAG_BOOL:\n        if (tag1 != tag2) {",
    "    CHECK_ROUNDED();\n",
  ], [
    // A long number and the rounded one have different hashes, so a Map or Set would never compare them.
    // These three look for the other one whenever a key is not found.
    "    bool is_weak; /* true if WeakSet/WeakMap */",
    "    bool has_long_keys;\n",
  ], [
    "    mr->hash = h;\n    if (s->is_weak) {",
    "    if (MAY_BE_LONG(key)) s->has_long_keys = true;\n",
  ], [
    "    return NULL;\n}\n\nstatic JSMapRecord *map_find_record(",
    `    if (s->has_long_keys && JS_TAG_IS_FLOAT64(tag)) {
        missed_rounded(ctx, key);
    } else if (MAY_BE_LONG(key)) {
        JSValue rounded = tag == JS_TAG_BIG_INT ? js_float64(js_bigint_to_float64(ctx, JS_VALUE_GET_PTR(key)))
                                                : JS_VALUE_GET_OBJ(key)->u.object_data;
        for (mr = s->hash_table[map_hash_key(ctx, rounded) & (s->hash_size - 1)]; mr; mr = mr->hash_next) {
            if (JS_TAG_IS_FLOAT64(JS_VALUE_GET_TAG(mr->key))) check_rounded(ctx, key, mr->key);
        }
    }
`,
  ], [
    "typedef struct JSMapState {",
    `#define MAY_BE_LONG(value) (JS_VALUE_GET_TAG(value) == JS_TAG_BIG_INT || \\
    (JS_IsObject(value) && JS_VALUE_GET_OBJ(value)->class_id == JS_CLASS_NUMBER))
void missed_rounded(JSContext *, JSValueConst);
void named_by_rounded(JSContext *, JSValueConst);
JSValue answer_for_long(JSContext *, const char *, JSValueConst, JSValueConst);
#define ANSWER_FOR_LONG(name, radix) if (MAY_BE_LONG(argv[0])) { \\
    JSValue answer = answer_for_long(ctx, name, argv[0], radix); \\
    if (!JS_IsUndefined(answer)) return answer; \\
}
`,
  ], [
    // The rounded number is another property than the long one.
    "    if (tag == JS_TAG_INT &&\n        (uint32_t)JS_VALUE_GET_INT(val) <= JS_ATOM_MAX_INT) {",
    "    if (JS_TAG_IS_FLOAT64(tag) && fabs(JS_VALUE_GET_FLOAT64(val)) >= 0x1p53) named_by_rounded(ctx, val);\n",
  ], [
    // These four would round a long number, or say that it is none. Packages take them before any input is parsed.
    "    const char *str, *p;\n    int flags;\n    int32_t radix;",
    '    ANSWER_FOR_LONG("parseInt", argv[1])\n',
  ], [
    "    const char *str, *p;\n    JSValue ret;\n\n    str = JS_ToCString(ctx, argv[0]);",
    '    ANSWER_FOR_LONG("parseFloat", JS_UNDEFINED)\n',
  ], [
    "    if (!JS_IsNumber(argv[0]))\n        return JS_FALSE;\n    return js_global_isFinite(",
    '    ANSWER_FOR_LONG("isFinite", JS_UNDEFINED)\n',
  ], [
    "    int ret;\n    ret = JS_NumberIsInteger(ctx, argv[0]);",
    '    ANSWER_FOR_LONG("isInteger", JS_UNDEFINED)\n',
  ]],
};

export function patched(unit: string, source: string): string {
  return (PATCHES[unit] ?? []).reduce((text, [place, code]) => {
    const parts = text.split(place);
    if (parts.length !== 2) {
      throw new Error(`${unit}.c has ${parts.length - 1} places for a patch at ${place}`);
    }
    return parts.join(code + place);
  }, source);
}
