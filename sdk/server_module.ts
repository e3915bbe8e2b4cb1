import type { FileServer, MaybePromise, Tree } from "../9p/mod.ts";

/** The node's services and settings for a server. */
export interface Context {
  /** In the node's tree, the server is the user `srv:NAME`. */
  readonly name: string;
  /** A folder of the machine that only this server can use. It outlives restarts and swaps. */
  readonly stateFolder: string;
  /** The node's tree, as far as `grants` in lux9.yaml and the policies allow. It connects at the first call. */
  tree(): Promise<Tree>;
  /** The node's owner: the `uid` and `gid` to give to files. */
  readonly owner: { readonly name: string; readonly group: string };
  /** The secrets that `grants` names, by name. */
  readonly secrets: Readonly<Record<string, string>>;
  /** The server's `options` in lux9.yaml. */
  readonly options: Readonly<Record<string, unknown>>;
  /** Tells `lux9 status` what keeps the server from working, such as an unplugged device. Undefined takes it back. */
  setTrouble(error: string | undefined): void;
}

// deno-lint-ignore no-explicit-any -- A server chooses its own types of node and handle.
type AnyFileServer = FileServer<any, any>;

/** The exports of a server's module. */
export interface ServerModule {
  readonly default: AnyFileServer | ((context: Context) => MaybePromise<AnyFileServer>);
  /** With `liveOptions` in lux9.yaml, takes the changed `options` of a server that runs. */
  configure?(options: Context["options"]): MaybePromise<void>;
  /** Before a swap or an idle stop, returns the state that the next process gets. */
  save?(): MaybePromise<unknown>;
  /** Takes the state that the previous process saved. */
  restore?(state: never): MaybePromise<void>;
  /** Called before an orderly exit, after the last request. */
  stop?(): MaybePromise<void>;
}
