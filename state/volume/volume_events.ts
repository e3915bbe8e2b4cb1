import { Subscribers } from "../../os/mod.ts";
import type { FetchSearch } from "./copies/on_demand.ts";

/** The events of an open volume. */
export class VolumeEvents {
  /** The view of the index has been renewed. */
  readonly renewed = new Subscribers();
  /** Follows `renewed`: this replica may have new records. */
  readonly records = new Subscribers();
  /** A read needs absent contents. Listeners begin exchanges with further peers, and resolve once these have begun. */
  readonly wanted = new Subscribers<[FetchSearch]>();
  /** A snapshot is about to be logged: listeners settle the writes before it. */
  readonly snapshot = new Subscribers();
  /** Follows `renewed`: a restore or another replica has changed files. `changed` has their inodes, if these are known. */
  readonly restored = new Subscribers<[changed?: ReadonlySet<number>]>();
  /** The data that an operation wrote to a file cannot be read from the log. */
  readonly lost = new Subscribers<[ino: number, number: number, reason: string]>();
  /** The volume is about to close: the index must not be read any more. */
  readonly closing = new Subscribers();
  /** A read found damaged contents, which peers may have intact. */
  readonly damaged = new Subscribers();
}
