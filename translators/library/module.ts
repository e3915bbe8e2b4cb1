import type { Capability, Manifest } from "../manifest/mod.ts";

/** A module, as it is now. */
export interface Module {
  readonly name: string;
  /** Where its `module.wasm` is. */
  readonly path: string;
  /** SHA-256 of that file, hex: what results, grants and compiled code are keyed by. */
  readonly hash: string;
  /** It carries a script in JavaScript or Python. */
  readonly isScript?: true;
  /** It can ask for the date, and gets the real one. */
  readonly hasRealClock?: true;
  readonly size: number;
  readonly manifest: Manifest;
  /** The requested capabilities that the owner has granted to this hash. */
  readonly grants: readonly Capability[];
}
