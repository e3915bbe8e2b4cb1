/**
 * The main isolate's side of a volume. It logs operations, reads the stored state, and starts the state
 * Worker.
 *
 * @module
 */
export { DATABASE, DATABASE_LOG, GUARD, LOG, PACKS } from "../guard/mod.ts";
export type { LeftFile, Span } from "../operation/mod.ts";
export { haveNothingToTell, knownAtRest, volumeIdAt } from "./closed_volume.ts";
export { cloningFolder } from "./copies/cloning_folder.ts";
export { lockFolder } from "./folder_lock.ts";
export {
  ExchangePort,
  ExchangePort as Exchange,
  FRAME,
  type Frame,
  FrameReader,
  LEFT_EXCHANGE,
  packFrame,
} from "./exchange_port.ts";
export {
  COPY_DAYS,
  type EvictionResults,
  type EvictionStep,
  type FromWorker,
  type LostWrite,
  type News,
  type Owned,
  type Protection,
  RETENTION,
  type Retention,
  type Rights,
  STATEMENT_SEC,
  type Together,
  type ToWorker,
  type VolumeWriterOptions,
} from "./messages.ts";
export { now } from "./now.ts";
export type { VolumeStoreOptions } from "./options.ts";
export type {
  DeletedReport,
  PurgeReport,
  Question,
  Reports,
  SnapshotsReport,
  Usage,
  UsageReport,
} from "./reports.ts";
export { VolumeStore } from "./volume_store.ts";
export type { FetchSearch } from "./copies/on_demand.ts";

export type { CacheStatus } from "./cache/content_cache.ts";
export type { KeptContents, SyncedFile, ThinJobs, ThinStep, ThinStepResult } from "./thin_jobs.ts";
