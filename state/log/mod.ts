/**
 * A volume's operation log: a write-ahead log in which every acknowledged change survives a crash.
 *
 * @module
 */
export type { LogDamage } from "./damage.ts";
export { Log, type LogLocation, type LogOptions } from "./log.ts";
export { LogReader, type LogRecord, type RecordsOptions } from "./log_reader.ts";
export { PAYLOAD_MAX } from "./record.ts";
export type { TornTail } from "./recovery.ts";
export { spoolPath } from "./spools.ts";
