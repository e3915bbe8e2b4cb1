/** The JSON of the files in `/cpu`, and of the socket between the server and its node. */
import type { Limits } from "../../../lib/supervisor/confine/mod.ts";

/** The argument of `start`. */
export interface JobRequest {
  readonly command: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** The working directory. Default: the job's empty home. */
  readonly directory?: string;
  readonly terminal?: { readonly rows: number; readonly columns: number };
  readonly binds?: readonly JobBind[];
}

/** A folder that the job sees at `target`. */
export type JobBind = FilesSource & { readonly target: string; readonly readOnly?: boolean };

export type FilesSource =
  /** The caller's node serves it, to the bearer of this ticket. */
  | { readonly ticket: string }
  /** It is on the job's node: a path in a shared volume, or without `volume` one that is exported to the caller. */
  | { readonly path: string; readonly volume?: string };

/** The contents of `N/wait`. */
export interface Ending {
  /** As in a shell: 128 plus the number of a signal, 126 or 127 for a command that cannot run. 255 for other failures. */
  readonly code: number;
  readonly reason?: string;
  /** False if the job was refused before it had a sandbox, so that it can be tried elsewhere. */
  readonly hasRun: boolean;
}

/** `N/status.json` */
export interface JobStatus extends Partial<Ending> {
  readonly id: number;
  readonly user: string;
  readonly state: "new" | "starting" | "running" | "ended";
  readonly command: readonly string[];
  readonly isDetached: boolean;
  readonly hasTerminal: boolean;
  readonly startedAt?: string;
  /** Output that was discarded while the job was detached. */
  readonly lostBytes: number;
  /** The targets of the binds in which the job does not see computed files. Absent if there are none. */
  readonly withoutOutputs?: readonly string[];
}

/** `status.json` */
export interface CpuStatus {
  readonly cores: number;
  /** The machine's load average over one minute. */
  readonly load: number;
  /** The running jobs of all users. */
  readonly running: number;
  /** The reader's jobs. The owner sees all. */
  readonly jobs: readonly JobStatus[];
}

/** The node listens at this name in the server's state folder. */
export const NODE_SOCKET = "node.sock";

/** The first line of a connection to the node. */
export type NodeRequest =
  /** The connection lasts as long as the job. The node ends the job by closing it. */
  | { readonly kind: "job"; readonly id: number; readonly user: string; readonly command: readonly string[] }
  /** After the answer, the connection carries 9P. */
  | { readonly kind: "files"; readonly user: string; readonly source: FilesSource };

export interface Refusal {
  readonly errno: number;
  readonly reason: string;
  /** Asking again will not help. */
  readonly isFinal?: boolean;
}

export interface JobAnswer {
  readonly limits: Limits;
  /** The node's home, which the job must not see. */
  readonly home: string;
}

export interface FilesAnswer {
  /** The folder's path in the tree that the connection serves. */
  readonly root: string;
  /** The job does not see the computed files there. */
  readonly hidesOutputs?: boolean;
}

/** The later lines of a job's connection. */
export type JobReport = { readonly pid: number } | Ending;
