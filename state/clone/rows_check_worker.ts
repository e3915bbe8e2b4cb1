/** The Worker of `rows_check.ts`: it verifies chunks, and all rows except the documents'. */
import { ContentsCheck, type Reached } from "./contents_check.ts";
import { wrongRows } from "../verify/mod.ts";
import type { WorkerScope } from "../../os/mod.ts";

/** The result of checking a folder. */
export interface FoundWrong {
  readonly problems: readonly string[];
  /** The ids of chunks whose bytes do not match. */
  readonly damaged: readonly Uint8Array[];
}

export type ToCheck =
  /** All further messages and replies use this port. */
  | { readonly kind: "listen"; readonly port: MessagePort }
  /** The chunk rows are committed, and their packs are about to arrive. */
  | { readonly kind: "contents"; readonly folder: string }
  | ({ readonly kind: "reached" } & Reached)
  /** All rows and packs have arrived. */
  | { readonly kind: "rows"; readonly folder: string };

export type FromCheck = { readonly kind: "begun" } | ({ readonly kind: "found" } & FoundWrong);

/** A Worker's global scope, which Deno types as a window here. */
type Asker = WorkerScope<ToCheck, FromCheck>;

let contents: ContentsCheck | undefined;

listen(self as unknown as Asker);

function listen(asker: Asker): void {
  asker.onmessage = ({ data }) => take(data, asker);
}

function take(data: ToCheck, asker: Asker): void {
  switch (data.kind) {
    case "listen":
      return listen(data.port);
    case "contents":
      contents = new ContentsCheck(data.folder);
      return asker.postMessage({ kind: "begun" });
    case "reached":
      return contents!.reach(data);
    case "rows": {
      contents?.reach({ pack: Infinity, end: Infinity });
      contents?.[Symbol.dispose]();
      const problems = wrongRows(data.folder, "rows but documents");
      asker.postMessage({ kind: "found", problems, damaged: contents?.damaged ?? [] });
    }
  }
}
