import type { CallMessage } from "../../lib/supervisor/mod.ts";
import type { MountPoint } from "./mount_points.ts";
import type { Candidates, Cursor, Row } from "./search_index.ts";
import type { Excerpt, Term } from "./terms.ts";

/** The first message to the Worker. */
export interface Start {
  readonly socket: string;
  readonly folder: string;
  /** This is the node's first Worker for search. */
  readonly isFirst: boolean;
}

export interface Changes {
  readonly places: readonly MountPoint[];
  /** With `isDeep`, anything below the path may have changed too. */
  readonly paths: readonly (readonly [path: string, isDeep: boolean])[];
  /** Names in watched folders, which go by their qid.path. */
  readonly names: readonly { readonly dir: number; readonly name: string; readonly isNew: boolean }[];
}

export interface Progress {
  readonly complete: boolean;
  readonly trouble?: string;
}

/** The Worker's functions, which the main isolate calls. */
export interface Calls {
  take(changes: Changes): void;
  settle(): Promise<Progress>;
  candidates(terms: readonly Term[], folders: readonly string[], cursor?: Cursor): Candidates;
  absent(folders: readonly string[], limit: number): { count: number; rows: Row[] };
  cut(folders: readonly string[], limit: number): { count: number; rows: Row[] };
  excerpts(terms: readonly Term[], ids: readonly number[]): Excerpt[];
  status(): Progress & { names: number; waiting: number; unread: number };
}

export type Report =
  | { readonly kind: "ready" }
  | CallMessage
  /** The Worker cannot go on. Without a reason, the node is stopping. */
  | { readonly kind: "fault"; readonly reason?: string; readonly isDamaged: boolean };
