/**
 * The functions of wasmtime's C API 51.0.0 for components, each below its prototype in wasmtime/component/. The prototypes
 * leave out the prefix `wasmtime_component_`.
 */
export const COMPONENT_SYMBOLS = {
  /**
   * `wasmtime_error_t *new(const wasm_engine_t *engine, const uint8_t *buf, size_t len, component_t
   * **component_out);`
   */
  wasmtime_component_new: { parameters: ["pointer", "buffer", "usize", "buffer"], result: "pointer" },
  /** `wasmtime_error_t *serialize(const component_t *component, wasm_byte_vec_t *ret);` */
  wasmtime_component_serialize: { parameters: ["pointer", "buffer"], result: "pointer" },
  /**
   * `wasmtime_error_t *deserialize(const wasm_engine_t *engine, const uint8_t *buf, size_t len, component_t
   * **component_out);`
   */
  wasmtime_component_deserialize: { parameters: ["pointer", "buffer", "usize", "buffer"], result: "pointer" },
  /** `void delete(component_t *component);` */
  wasmtime_component_delete: { parameters: ["pointer"], result: "void" },
  /** `type_t *type(const component_t *component);` */
  wasmtime_component_type: { parameters: ["pointer"], result: "pointer" },
  /** `void type_delete(type_t *ty);` */
  wasmtime_component_type_delete: { parameters: ["pointer"], result: "void" },
  /**
   * `bool type_import_nth(const type_t *ty, const wasm_engine_t *engine, size_t nth, const char **name_ret, size_t
   * *name_len_ret, struct extern_t **ret);`
   */
  wasmtime_component_type_import_nth: {
    parameters: ["pointer", "pointer", "usize", "buffer", "buffer", "buffer"],
    result: "bool",
  },
  /**
   * `bool type_export_nth(const type_t *ty, const wasm_engine_t *engine, size_t nth, const char **name_ret, size_t
   * *name_len_ret, struct extern_t **ret);`
   */
  wasmtime_component_type_export_nth: {
    parameters: ["pointer", "pointer", "usize", "buffer", "buffer", "buffer"],
    result: "bool",
  },
  /** `void extern_delete(extern_t *ptr);` */
  wasmtime_component_extern_delete: { parameters: ["pointer"], result: "void" },
  /**
   * `export_index_t *get_export_index(const component_t *component, const export_index_t *instance_export_index,
   * const char *name, size_t name_len);`
   */
  wasmtime_component_get_export_index: {
    parameters: ["pointer", "pointer", "buffer", "usize"],
    result: "pointer",
  },
  /** `void export_index_delete(export_index_t *export_index);` */
  wasmtime_component_export_index_delete: { parameters: ["pointer"], result: "void" },
  /** `linker_t *linker_new(const wasm_engine_t *engine);` */
  wasmtime_component_linker_new: { parameters: ["pointer"], result: "pointer" },
  /** `void linker_delete(linker_t *linker);` */
  wasmtime_component_linker_delete: { parameters: ["pointer"], result: "void" },
  /** `void linker_allow_shadowing(linker_t *linker, bool allow);` */
  wasmtime_component_linker_allow_shadowing: { parameters: ["pointer", "bool"], result: "void" },
  /** `linker_instance_t *linker_root(linker_t *linker);` */
  wasmtime_component_linker_root: { parameters: ["pointer"], result: "pointer" },
  /** `wasmtime_error_t *linker_define_unknown_imports_as_traps(linker_t *linker, const component_t *component);` */
  wasmtime_component_linker_define_unknown_imports_as_traps: {
    parameters: ["pointer", "pointer"],
    result: "pointer",
  },
  /**
   * `wasmtime_error_t *linker_instantiate(const linker_t *linker, wasmtime_context_t *context, const component_t
   * *component, instance_t *instance_out);`
   */
  wasmtime_component_linker_instantiate: {
    parameters: ["pointer", "pointer", "pointer", "buffer"],
    result: "pointer",
  },
  /**
   * `wasmtime_error_t *linker_instance_add_instance(linker_instance_t *linker_instance, const char *name, size_t
   * name_len, linker_instance_t **linker_instance_out);`
   */
  wasmtime_component_linker_instance_add_instance: {
    parameters: ["pointer", "buffer", "usize", "buffer"],
    result: "pointer",
  },
  /**
   * `wasmtime_error_t *linker_instance_add_func(linker_instance_t *linker_instance, const char *name, size_t
   * name_len, func_callback_t callback, void *data, void (*finalizer)(void *));`
   */
  wasmtime_component_linker_instance_add_func: {
    parameters: ["pointer", "buffer", "usize", "function", "pointer", "pointer"],
    result: "pointer",
  },
  /**
   * `wasmtime_error_t *linker_instance_add_resource(linker_instance_t *linker_instance, const char *name, size_t
   * name_len, const resource_type_t *resource, resource_destructor_t destructor, void *data, void (*finalizer)(void
   * *));`
   */
  wasmtime_component_linker_instance_add_resource: {
    parameters: ["pointer", "buffer", "usize", "pointer", "function", "pointer", "pointer"],
    result: "pointer",
  },
  /** `void linker_instance_delete(linker_instance_t *linker_instance);` */
  wasmtime_component_linker_instance_delete: { parameters: ["pointer"], result: "void" },
  /**
   * `bool instance_get_func(const instance_t *instance, wasmtime_context_t *context, const export_index_t
   * *export_index, func_t *func_out);`
   */
  wasmtime_component_instance_get_func: {
    parameters: ["buffer", "pointer", "pointer", "buffer"],
    result: "bool",
  },
  /**
   * `wasmtime_error_t *func_call(const func_t *func, wasmtime_context_t *context, const val_t *args, size_t
   * args_size, val_t *results, size_t results_size);`
   */
  wasmtime_component_func_call: {
    parameters: ["buffer", "pointer", "pointer", "usize", "buffer", "usize"],
    result: "pointer",
  },
  /** `resource_type_t *resource_type_new_host(uint32_t ty);` */
  wasmtime_component_resource_type_new_host: { parameters: ["u32"], result: "pointer" },
  /** `void resource_type_delete(resource_type_t *resource);` */
  wasmtime_component_resource_type_delete: { parameters: ["pointer"], result: "void" },
  /** `resource_host_t *resource_host_new(bool owned, uint32_t rep, uint32_t ty);` */
  wasmtime_component_resource_host_new: { parameters: ["bool", "u32", "u32"], result: "pointer" },
  /** `uint32_t resource_host_rep(const resource_host_t *resource);` */
  wasmtime_component_resource_host_rep: { parameters: ["pointer"], result: "u32" },
  /** `void resource_host_delete(resource_host_t *resource);` */
  wasmtime_component_resource_host_delete: { parameters: ["pointer"], result: "void" },
  /**
   * `wasmtime_error_t *resource_host_to_any(wasmtime_context_t *ctx, const resource_host_t *resource, resource_any_t
   * **ret);`
   */
  wasmtime_component_resource_host_to_any: {
    parameters: ["pointer", "pointer", "buffer"],
    result: "pointer",
  },
  /**
   * `wasmtime_error_t *resource_any_to_host(wasmtime_context_t *ctx, const resource_any_t *resource, resource_host_t
   * **ret);`
   */
  wasmtime_component_resource_any_to_host: {
    parameters: ["pointer", "pointer", "buffer"],
    result: "pointer",
  },
  /** `val_t *val_new(val_t *val);` */
  wasmtime_component_val_new: { parameters: ["buffer"], result: "pointer" },
  /** `void val_delete(val_t *value);` */
  wasmtime_component_val_delete: { parameters: ["buffer"], result: "void" },
  /** `void vallist_new(vallist_t *out, size_t size, const val_t *ptr);` */
  wasmtime_component_vallist_new: { parameters: ["buffer", "usize", "buffer"], result: "void" },
  /** `void valtuple_new(valtuple_t *out, size_t size, const val_t *ptr);` */
  wasmtime_component_valtuple_new: { parameters: ["buffer", "usize", "buffer"], result: "void" },
  /** `void valrecord_new(valrecord_t *out, size_t size, const valrecord_entry_t *ptr);` */
  wasmtime_component_valrecord_new: { parameters: ["buffer", "usize", "buffer"], result: "void" },
  /** `void valflags_new(valflags_t *out, size_t size, const wasm_name_t *ptr);` */
  wasmtime_component_valflags_new: { parameters: ["buffer", "usize", "buffer"], result: "void" },
} as const;
