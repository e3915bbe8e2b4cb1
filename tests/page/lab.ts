/** What the steps in `browser/` get of the nodes. It imports nothing, as that folder has its own packages and types. */
export interface Lab {
  /** At `localhost`. */
  readonly url: string;
  readonly chromium: string;
  signInUrl(): Promise<string>;
  newToken(scope: string, user?: string): Promise<string>;
  revokeScopedTokens(): Promise<void>;
  put(path: string, body: string | Uint8Array<ArrayBuffer>, on?: "second", modified?: Date): Promise<void>;
  /** Undefined where there is no such file. */
  read(path: string, on?: "second"): Promise<string | undefined>;
  lux9(...words: string[]): Promise<string>;
  /** A command for a second node. */
  second(...words: string[]): Promise<string>;
  stop(): Promise<unknown>;
  start(): Promise<void>;
  signal(name: "SIGSTOP" | "SIGCONT"): void;
}

/** `browser/visit.ts` has their steps. */
export type Tour =
  | "basics"
  | "sessions"
  | "daily files"
  | "the overview"
  | "verdicts"
  | "history"
  | "photos"
  | "outcomes"
  | "own folders"
  | "servers, advice and ask"
  | "a pinned folder";

/** A fresh node and a browser in a network namespace of their own. */
export interface Machine extends Pick<Lab, "url" | "chromium" | "signInUrl"> {
  /** An empty folder for its user's files and disks. */
  readonly folder: string;
  ownerToken(): Promise<string>;
}

export interface SetupLab {
  readonly desktop: Machine;
  readonly laptop: Machine;
  /** Reads a vault as a third machine would, and returns the folder with its files. */
  readVault(vault: string, paperKey: string): Promise<string>;
}
