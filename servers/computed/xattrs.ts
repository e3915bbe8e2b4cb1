/** The attribute by which the explanation is read: JSON. It is in no list, so that copies do not carry it. */
export const EXPLAIN_XATTR = "user.lux9.explain";
/** The attribute by which the notes are read: lines of text. It is in no list either. */
export const NOTES_XATTR = "user.lux9.notes";
/** The attribute with the recipe, the modules and the inputs: JSON. Nothing is computed for it. */
export const SOURCES_XATTR = "user.lux9.sources";
/** Reading it computes the file, on the least busy node that can. It tells the outcome: JSON. With `:N` appended, a long directory's answer goes on at entry N. */
export const MAKE_XATTR = "user.lux9.make";
/** Appended to `MAKE_XATTR:N` or to the name of a batch, in a pass of a build: the answer covers the files at any depth, by their paths. */
export const SUBTREE_SUFFIX = ":subtree";
/** A computed file has this attribute: `wait` if `stat` is to wait for its length, or `quick`. */
export const STAT_XATTR = "user.lux9.stat";
/** The path of the stored file or folder that hides a recipe's output: this file itself, or a folder above it. Empty if there is none. */
export const HIDING_XATTR = "user.lux9.hiding";
/** Set on `/x`: paths, each ended by NUL, that wildcards pass over for the rest of this connection. */
export const COPIES_XATTR = "user.lux9.copies";
/** Read from `/x`: a pass of a build begins, whose requests on this connection all see one date. */
export const BUILD_XATTR = "user.lux9.build";
/** Likewise for a pass that repeats the last one: it looks at all inputs anew, but keeps the date. */
export const REPEAT_XATTR = "user.lux9.build.repeat";
