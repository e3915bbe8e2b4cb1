import { apiUrl, request } from "../base/api.ts";
import type { Kind } from "./links.ts";

export interface Job {
  readonly id: string;
  readonly kind: Kind;
  readonly title: string;
  readonly state: "running" | "asking" | "done" | "failed" | "stopped";
  readonly lines: readonly {
    readonly level: "result" | "note" | "warning" | "error";
    readonly text: string;
  }[];
  readonly progress?: string;
  readonly canStop?: boolean;
  readonly question?: string;
  readonly key?: { readonly text: string; readonly command: string };
}

export interface Status {
  readonly secondsLeft: number;
  readonly openCommand: string;
  readonly usualNodeName?: string;
  readonly jobs: readonly Job[];
}

/** Unlike `get`, it keeps nothing for offline use: the answers have keys and the machine's folders. */
export async function getFresh<T>(
  route: string,
  query?: Record<string, string>,
  signal?: AbortSignal,
): Promise<T> {
  return await (await request(apiUrl(route, query), { signal })).json();
}
