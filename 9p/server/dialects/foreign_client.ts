/** P9_GETATTR_ALL */
const ALL_FIELDS = 0x3fff;
const foreign = new WeakSet<object>();

/**
 * Whether a Tgetattr comes from another client than Lux9's own, which knows that a length can be unknown. Lux9 always
 * asks for all fields. Linux's v9fs does so too for `stat`, but asks for fewer when it mounts and in each lookup
 * (P9_STATS_BASIC, in newer kernels with P9_STATS_GEN: fs/9p/vfs_inode_dotl.c). So the session is remembered.
 */
export function isForeignClient(session: object, requestMask: number): boolean {
  if (requestMask !== ALL_FIELDS) foreign.add(session);
  return foreign.has(session);
}
