import type { Principal, Timestamp } from "../../9p/mod.ts";
import type { Fields } from "./operation.ts";

/** An operation's place in the log. */
export interface Logged {
  /** Operations are numbered consecutively. */
  readonly number: number;
  /** For a write: the place of its data. The segment is negative for a spool. */
  readonly segment: number;
  readonly position: number;
}

/** A logged write to a file, or a truncation. */
export interface Span extends Logged {
  /** The start of a write. Undefined for a truncation. */
  readonly start: number | undefined;
  /** The end of a write, or the new size after a truncation. */
  readonly end: number;
  /** The reason, if the data cannot be read. */
  readonly lost?: string;
  /** With the first span of an operation that appends chunks. */
  readonly chunks?: Omit<Fields<"chunks">, "ino">;
}

/** A file whose writes could not be settled, for example because data that they depend on is damaged. */
export interface LeftFile {
  readonly ino: number;
  /** The file's version, including those writes. */
  readonly version: number;
  readonly by: Principal;
  /** The time of the last write. Undefined if the file's times were set after it. */
  readonly time: Timestamp | undefined;
  readonly spans: readonly Span[];
}
