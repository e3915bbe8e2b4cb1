/**
 * A remote tree as a file server: what `import` mounts.
 *
 * @module
 */
export { type Remote, remote, type RemoteOptions } from "./remote.ts";
export type { Claim, Connect } from "./link.ts";
export { stampOf } from "./locked_files.ts";
