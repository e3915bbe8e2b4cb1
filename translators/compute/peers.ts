import type { Attr } from "../../9p/mod.ts";
import type { Address, Question } from "./job_messages.ts";

/** One version of a stored or computed file, in terms that hold after a restart and on other nodes. */
export interface Origin {
  /** Of a stored file: as in `Address`. */
  readonly content?: string;
  /** Equal ids mean equal contents, and the same nodes that could have written them. */
  readonly id: string;
  /** Whether reading the whole file needs another node. */
  isAbsent(): boolean;
  /** Whether they are absent from a volume that has a bound. */
  isEvicted?(): boolean;
  /** Undefined if the file is only on this node. */
  address(): Address | Question | undefined;
  /** The reachable nodes that may hold the file, and could have written it. */
  holders(): readonly string[];
}

export interface StoredOrigin extends Origin {
  /** Whether this file, or another of its volume, is absent. */
  isInPartialCopy(): boolean;
}

/** An open `/x/@job` of another node. */
export interface JobFile extends Disposable {
  write(offset: number, data: Uint8Array): Promise<number>;
  /** The bytes are valid until the next read. */
  read(offset: number, count: number): Promise<Uint8Array>;
}

/** The mesh, as computing needs it. */
export interface Peers {
  isInMesh(): boolean;
  /** Undefined unless the file is a settled one of a volume, or is in a member's tree. */
  originOf(file: object, attr: Attr): StoredOrigin | undefined;
  /** Where a shared volume is mounted here, by its id. */
  placesOf(volume: string): readonly string[];
  openJob(node: string, signal: AbortSignal): Promise<JobFile>;
}

/** A file's size and times, which are the same on each node that shows the file. */
export function stampOf({ qid, size, mtimeSec, mtimeNsec, ctimeSec, ctimeNsec }: Attr): string {
  return `${qid.version}:${size}:${mtimeSec}.${mtimeNsec}:${ctimeSec}.${ctimeNsec}`;
}
