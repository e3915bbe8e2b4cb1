/**
 * A volume's operation log: a write-ahead log in which every acknowledged change survives a crash.
 *
 * @module
 */
export type { LogDamage } from "./damage.ts";
export { Log } from "./log.ts";
export { LogReader, type LogRecord } from "./log_reader.ts";
export { PAYLOAD_MAX } from "./record.ts";
export { spoolPath } from "./spools.ts";
