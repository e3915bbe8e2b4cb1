import { Buffer } from "node:buffer";
import { FILE_BYTES_MAX, type Of } from "./change.ts";
import type { File, Ledger } from "./ledger.ts";
import { type Outcome, refuse } from "./outcome.ts";
import { ruleSetInForce } from "./rule_sets.ts";
import type { Context } from "./rules.ts";
import { fnv } from "./trie.ts";

const FILES_MAX = 10_000;
/** Every node holds all files in memory. */
const BYTES_MAX = 64 * 1024 * 1024;
/** No member can open a file to the other users of another node for writing. */
const MODE_BITS = 0o755;
/** A conflict file takes so much of its file's name, since its own has to stay within 255 bytes. */
export const KEPT_NAME_CHARS = 40;
export const POLICIES = "policies";

export function write(ledger: Ledger, change: Of<"write">, by: string, { height }: Context): Outcome {
  const { path, data, time, base, ifVersion, ifHeld } = change;
  const old = ledger.get("files", path);
  if (ifHeld && ledger.get("leases", ifHeld.name)?.fence !== ifHeld.fence) {
    return refuse(ledger, "ESTALE", `Fence ${ifHeld.fence} does not hold ${ifHeld.name.replace("/", " ")}`);
  }
  if (ifVersion === 0 && old) {
    return refuse(ledger, "EEXIST", `${path} exists: ${ledger.nameOf(old.by)} made it`);
  }
  if (ifVersion && !(old && (old.version === ifVersion || provisionalVersion(old) === ifVersion))) {
    return refuse(ledger, "ESTALE", `${path} has version ${old?.version ?? 0}, not ${ifVersion}`);
  }
  const mode = old?.data === undefined ? change.mode & MODE_BITS : old.mode;
  const file = { data, mode, time, stamp: change.id, version: 0, height, by };
  return base === undefined ? place(ledger, path, file) : placeOrKeep(ledger, path, file, base);
}

export function mkdir(ledger: Ledger, change: Of<"mkdir">, by: string, { height }: Context): Outcome {
  const { path, mode, time, id } = change;
  if (ledger.get("files", path)) return refuse(ledger, "EEXIST", `${path} exists`);
  return place(ledger, path, { mode: mode & MODE_BITS, time, stamp: id, version: 0, height, by });
}

export function setattr(ledger: Ledger, { path, mode, time }: Of<"setattr">, { height }: Context): Outcome {
  const old = ledger.get("files", path);
  if (!old) return refuse(ledger, "ENOENT", `${path} does not exist`);
  const file = { ...old, mode: (mode ?? old.mode) & MODE_BITS, time: time ?? old.time, height };
  return { ledger: ledger.with("files", path, file) };
}

export function remove(ledger: Ledger, { path, base }: Of<"remove" | "rename">): Outcome {
  const old = ledger.get("files", path);
  if (!old) return refuse(ledger, "ENOENT", `${path} does not exist`);
  if (old.stamp !== base) return refuse(ledger, "ESTALE", `${ledger.nameOf(old.by)} changed ${path} first`);
  if (path === POLICIES) return refuse(ledger, "EBUSY", "The folder of policies is always there");
  if (ledger.count("children", path) > 0) return refuse(ledger, "ENOTEMPTY", `${path} is not empty`);
  const without = ledger.with("files", path, undefined).plus("children", parentOf(path), -1);
  return { ledger: without.plus("counters", "bytes", -sizeOf(old)) };
}

export function rename(ledger: Ledger, change: Of<"rename">, by: string, context: Context): Outcome {
  const { path, target, targetBase } = change;
  const old = ledger.get("files", path);
  if (old && old.data === undefined) {
    return refuse(ledger, "EXDEV", "A directory of /agreed moves by copying");
  }
  const removed = remove(ledger, change);
  if (removed.refusal) return removed;
  const fault = isPolicy(target)
    ? context.rules.policyFault(target, old!.data!, ruleSetInForce(ledger, context))
    : undefined;
  if (fault) return refuse(ledger, "EINVAL", fault);
  const file = { ...old!, stamp: change.id, height: context.height, by };
  const placed = placeOrKeep(removed.ledger, target, file, targetBase);
  return placed.ledger === removed.ledger ? { ...placed, ledger } : placed;
}

export function isPolicy(path: string): boolean {
  return /^policies\/[^./][^/]*\.ya?ml$/.test(path);
}

export function parentOf(path: string): string {
  return path.slice(0, Math.max(0, path.lastIndexOf("/")));
}

export function sizeOf(file: File | undefined): number {
  return Buffer.byteLength(file?.data ?? "", "base64");
}

/** The version shown until a file is final. Its real version is open until then, and that number may go to another write. */
export function provisionalVersion({ stamp }: Pick<File, "stamp">): number {
  return (fnv(stamp) | 1 << 31) >>> 0;
}

function placeOrKeep(ledger: Ledger, path: string, file: File, base: string | null): Outcome {
  const old = ledger.get("files", path);
  const hasParent = isDirectory(ledger, parentOf(path));
  if (hasParent && (old?.stamp ?? null) === base) return place(ledger, path, file);
  const cut = path.lastIndexOf("/") + 1;
  const name = [...path.slice(cut)].slice(0, KEPT_NAME_CHARS).join("");
  const mark = `conflict-${ledger.nameOf(file.by)}-${fnv(file.stamp).toString(16).padStart(8, "0")}`;
  const beside = `${hasParent ? path.slice(0, cut) : ""}${name}.${mark}`;
  const kept = place(ledger, beside, file);
  const first = old ? `${ledger.nameOf(old.by)} changed ${path} first` : `${path} was removed first`;
  return kept.refusal ? kept : refuse(kept.ledger, "ESTALE", `${first}: this text is kept as ${beside}`);
}

function place(ledger: Ledger, path: string, file: File): Outcome {
  const old = ledger.get("files", path);
  const growth = sizeOf(file) - sizeOf(old);
  if (!isDirectory(ledger, parentOf(path))) {
    return refuse(ledger, "ENOENT", `${parentOf(path)} is no directory`);
  }
  if (old && old.data === undefined) return refuse(ledger, "EISDIR", `${path} is a directory`);
  if (sizeOf(file) > FILE_BYTES_MAX) {
    return refuse(ledger, "EFBIG", `${path} has ${sizeOf(file)} bytes; the limit is ${FILE_BYTES_MAX}`);
  }
  // The folder of policies does not count.
  if (!old && ledger.size("files") > FILES_MAX || ledger.count("counters", "bytes") + growth > BYTES_MAX) {
    return refuse(
      ledger,
      "ENOSPC",
      `/agreed holds up to ${FILES_MAX} files and ${BYTES_MAX} bytes: remove some`,
    );
  }
  const next = ledger.plus("counters", "version", 1).plus("counters", "bytes", growth)
    .plus("children", parentOf(path), old ? 0 : 1);
  return { ledger: next.with("files", path, { ...file, version: next.count("counters", "version") }) };
}

function isDirectory(ledger: Ledger, path: string): boolean {
  if (path === "") return true;
  const file = ledger.get("files", path);
  return file !== undefined && file.data === undefined;
}
