/** The servers of `servers/` that a user can run by name, with `lux9 server add` or with `builtin` in lux9.yaml. */
export const BUILT_IN_SERVERS = ["kv", "queue", "documents"] as const;
