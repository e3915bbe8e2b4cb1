/** P9_GETATTR_ALL */
const ALL_FIELDS = 0x3fff;
const foreign = new WeakSet<object>();

/**
 * Whether a Tgetattr comes from another client than Lux9's own, which knows that a length can be unknown. Lux9 always
 * asks for all fields. Linux's v9fs asks for fewer when it mounts, and in each lookup.
 */
export function isForeignClient(session: object, requestMask: number): boolean {
  if (requestMask !== ALL_FIELDS) foreign.add(session);
  return foreign.has(session);
}
