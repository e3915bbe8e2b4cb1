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
  | "photos"
  | "own folders"
  | "servers, advice and ask"
  | "a pinned folder";
