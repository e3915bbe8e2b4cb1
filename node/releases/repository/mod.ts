/**
 * TUF repositories (https://theupdateframework.github.io/specification/latest/) of signed folders, for releases and registries.
 * A target is a list of files; their contents are stored once, by hash. Importing this loads tuf-js.
 *
 * @module
 */
export { folderStore } from "./folder_store.ts";
export { installFiles, type InstallOptions, storeFiles } from "./objects.ts";
export { Publisher, type PublisherOptions } from "./publisher.ts";
export type { RepositorySource, RepositoryStore } from "./source.ts";
export { treeStore } from "./tree_store.ts";
export { readTarget, type Target, type TrustOptions, type Verified, verifyRepository } from "./verify.ts";
export { webSource } from "./web_source.ts";
