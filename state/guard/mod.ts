/**
 * The names of a volume's files, and the guard that detects and repairs damaged database pages.
 *
 * @module
 */
export { DatabaseGuard } from "./database_guard.ts";
export { readWal } from "./database_wal.ts";
export { BALLAST, DATABASE, DATABASE_LOG, GUARD, LOG, PACKS } from "./layout.ts";
export { fileIdentity, hasIdentity } from "./file_identity.ts";
export { type DamageNote, damageNoteOf, noteDamage } from "./damage_note.ts";
