/**
 * The state Worker's side of thin folders: which chunks are read from a folder's files, and which must be in packs.
 * docs/design/thin-folders.md has the invariants.
 *
 * @module
 */
export { ThinJobRunner } from "./thin_job_runner.ts";
