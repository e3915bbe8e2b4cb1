import { Buffer } from "node:buffer";
import { hash } from "node:crypto";
import type { Module } from "../library/mod.ts";
import type { Environment } from "../listing/mod.ts";
import { readsText } from "../manifest/mod.ts";

/** Everything that a result depends on. It is the cache key, and with the node's secret it seeds the guest's random generator. */
export interface Identity {
  readonly module: Module;
  readonly argv: readonly string[];
  /** SHA-256 of each input, hex, in order. */
  readonly inputs: readonly string[];
  /** Of a tree translator's run, or of a module that gets names or further inputs. */
  readonly env?: Environment;
}

/** Changed when the same module and inputs may give other bytes: another engine, other WASI. */
const VERSION = "lux9 result 1";
/** In its place for a script. Changed when the module js gives other bytes, since a script's hash does not cover it. */
const SCRIPT_VERSION = `${VERSION}, script 9`;

/** The key of a result, SHA-256 in hex. Each part goes in with its length, so that no two lists have one text. */
export function keyOf({ module, argv, inputs, env }: Identity): string {
  const grants = module.grants.map(({ read }) => read);
  // With a fixed clock, the same module may have given another result.
  const version = (module.isScript ? SCRIPT_VERSION : VERSION) + (module.hasRealClock ? ", real clock" : "");
  const text = listed([version, module.hash, module.name]) + listed(argv) + listed(inputs) + listed(grants);
  // The manifest decides how several inputs are joined, and it is no part of the module's hash.
  const joining = inputs.length > 1 && readsText(module.manifest) ? "lines" : "";
  return hash("sha256", text + joining + (env ? listed(env.flat()) : ""));
}

export function hashOfParts(parts: readonly string[]): string {
  return hash("sha256", listed(parts));
}

function listed(parts: readonly string[]): string {
  let text = `${parts.length};`;
  for (const part of parts) text += `${Buffer.byteLength(part)}:${part}`;
  return text;
}

/** A qid's version for bytes of that hash: never 0, which stands for an unknown length. */
export function versionOf(hash: string): number {
  return Number.parseInt(hash.slice(0, 8), 16) || 1;
}
