/**
 * How programs use a file that is open on this node, which decides what a version from another copy may do to it. In each case
 * the open file follows its own version if that loses a conflict.
 *
 * - `shared`: its writers only append, or they use locks and hold none. A newer version shows in the open file.
 * - `private`: a writer relies on the contents that it knows. The name goes to the newer version, and the open file stays as it is.
 * - `unused`: open for writing, but never written or locked. It is `shared` if it is an SQLite database, and else `private`.
 * - `database`: an SQLite database that is locked. It is `private`, and stays together with its journal or log.
 */
export type FileUse = "shared" | "private" | "unused" | "database";

/** The numbers of the files that somebody holds, and how those of them are used that are open for writing or locked. */
export type HeldFiles = ReadonlySet<number> & { readonly uses?: ReadonlyMap<number, FileUse> };
