/**
 * How local programs use an open file. This decides how a version from another replica may affect it. In
 * every case, if the file's own version loses a conflict, the open file follows it to the conflict name.
 *
 * - `shared`: its writers only append, or use locks and hold none. The open file shows the newer version.
 * - `private`: a writer relies on the contents that it knows. The newer version gets the name, and the
 *   open file stays unchanged.
 * - `unused`: open for writing, but never written or locked. Treated as `shared` if it is an SQLite
 *   database, and otherwise as `private`.
 * - `database`: a locked SQLite database. Treated as `private`, and kept together with its journal or WAL.
 */
export type FileUse = "shared" | "private" | "unused" | "database";

/**
 * The inode numbers of the files that clients hold, and the use of those that are locked or open for writing.
 */
export type HeldFiles = ReadonlySet<number> & { readonly uses?: ReadonlyMap<number, FileUse> };

/** A volume's file has this attribute while a client of this node has it open for writing. It is empty, and in no list. */
export const WRITING_XATTR = "lux9.writing";

/**
 * Reading `lux9.guard/NAME` of an unfinished upload makes its next rename to NAME fail with ESTALE if the file of that name changes
 * meanwhile. It is read and not set, since other servers would store a value.
 */
export const GUARD_XATTR = "lux9.guard/";
