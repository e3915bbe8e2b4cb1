/** The attribute by which the explanation is read: JSON. It is in no list, so that copies do not carry it. */
export const EXPLAIN_XATTR = "user.lux9.explain";
/** The attribute by which the notes are read: lines of text. It is in no list either. */
export const NOTES_XATTR = "user.lux9.notes";
/** The attribute with the recipe, the modules and the inputs: JSON. Nothing is computed for it. */
export const SOURCES_XATTR = "user.lux9.sources";
/** Reading it computes the file, on the least busy node that can. It tells the outcome: JSON. */
export const MAKE_XATTR = "user.lux9.make";
