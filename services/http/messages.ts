import type { WebSettings } from "../../lib/io/http_client.ts";
import type { PathLock } from "../../namespace/mod.ts";
import type { HttpListen } from "../../node/config/mod.ts";
import type { UsersConfig } from "../../node/users/mod.ts";
import type { WaitingListener } from "../../lib/io/own_address.ts";

/**
 * The Worker gets the settings for its requests to an ACME authority before `Start`, and whenever they may have changed.
 * `enforced` answers the report of a lock with that `id`, and `broken` is the token of a lock that the tree has ended.
 */
export type Order = { readonly web: WebSettings } | Start | "stop" | { readonly enforced: number } | {
  readonly broken: string;
};

export interface Wanted extends HttpListen {
  /** The user has not chosen its port, so the node starts even if another program has taken that. */
  readonly waitsForPort?: boolean;
}

export interface Start {
  readonly listens: readonly Wanted[];
  readonly home: string;
  readonly socket: string;
  readonly folder: string;
  readonly version: string;
  readonly users: UsersConfig;
}

export interface Listening {
  /** One for each listener. */
  readonly urls: readonly string[];
  readonly ports: readonly number[];
  /** Of the listeners that serve other machines. */
  readonly outerUrls: readonly string[];
  readonly waiting: readonly WaitingListener[];
}

export type Report =
  /** Sent when all listeners are open or wait for their addresses, and again when that changes. */
  | { readonly kind: "listening" } & Listening
  | { readonly kind: "failed"; readonly errno: number; readonly message: string }
  /** Why listeners lack a certificate or cannot renew it; sent when that changes. */
  | { readonly kind: "troubles"; readonly troubles: readonly string[] }
  /** A WebDAV lock was taken or renewed, or without `lock`, has ended. */
  | { readonly kind: "lock"; readonly id: number; readonly token: string; readonly lock?: PathLock }
  | { readonly kind: "rested" }
  | { readonly kind: "stopped" };
