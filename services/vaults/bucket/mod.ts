/**
 * A vault in a bucket of S3. Like the other stores, it has no key of the vault.
 *
 * @module
 */
export { BucketStore } from "./bucket_store.ts";
export { deleteProbes, hasConditionalWrites, isSameBucket } from "./probe.ts";
export { lockRuleOf, renewLocks } from "./object_lock.ts";
export { S3 } from "./s3.ts";
export { deleteVersions, earlierHeads } from "./versions.ts";
export { type BandwidthSettings, UploadLimit } from "./upload_limit.ts";
