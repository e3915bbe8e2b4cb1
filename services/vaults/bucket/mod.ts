/**
 * A vault in a bucket of S3. Like the other stores, it has no key of the vault.
 *
 * @module
 */
export { BucketStore } from "./bucket_store.ts";
export { hasConditionalWrites } from "./probe.ts";
export { S3 } from "./s3.ts";
