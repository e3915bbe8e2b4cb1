import { NineError, numberOptions } from "lux9";

/** Each is an option of the server. docs/reference/documents.md explains them. */
export const LIMITS = {
  jsonBytes: 256 * 1024,
  operations: 500_000,
  changes: 100_000,
  connections: 256,
  idleSec: 30,
  /** Below the 10 s after which the node takes a server for hung. */
  stepSec: 8,
};

export type Limits = typeof LIMITS;

export interface Settings extends Limits {
  /** The folder of the tree that holds the documents. */
  readonly store: string;
  /** The keys whose strings merge by characters. */
  readonly prose: ReadonlySet<string>;
}

export function settingsOf({ store, prose = "", ...limits }: Readonly<Record<string, unknown>>): Settings {
  if (typeof store !== "string" || !/^(\/(?!\.\.?(\/|$))[^/]+)+\/?$/.test(store)) {
    throw new NineError(
      "EINVAL",
      "The option store must be a folder in a volume, as in --option store=/vol/state",
    );
  }
  return {
    ...numberOptions(limits, LIMITS),
    store: store.replace(/\/$/, ""),
    prose: new Set(`${prose}`.split(",").map((key) => key.trim()).filter(Boolean)),
  };
}
