import type { HttpListen } from "../../node/config/mod.ts";
import type { UsersConfig } from "../../node/users/mod.ts";

/** The first message to the Worker. The second and last one is "stop". */
export interface Start {
  readonly listens: readonly HttpListen[];
  readonly home: string;
  readonly socket: string;
  readonly folder: string;
  readonly version: string;
  readonly users: UsersConfig;
}

export type Report =
  | {
    readonly kind: "listening";
    readonly outerUrls: readonly string[];
    readonly urls: readonly string[];
    readonly ports: readonly number[];
  }
  | { readonly kind: "failed"; readonly errno: number; readonly message: string }
  /** Why listeners lack a certificate or cannot renew it; sent when that changes. */
  | { readonly kind: "troubles"; readonly troubles: readonly string[] }
  | { readonly kind: "rested" }
  | { readonly kind: "stopped" };
