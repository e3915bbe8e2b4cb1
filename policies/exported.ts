import { isWithin } from "../os/mod.ts";
import { shellWord } from "../lib/text/shell_word.ts";
import type { Action, Decision } from "./rule.ts";

/** A subtree that another node may read, and its further rights there. */
export interface Export {
  /** An absolute path without a slash at its end, but for the root's. */
  readonly path: string;
  readonly write: boolean;
  readonly compute: boolean;
  /** The level of attestation that the node has met for it. */
  readonly require?: string;
  /** Set for a resource of the machine, such as a device, which `allow` in lux9.yaml opens. */
  readonly isGrant?: boolean;
}

/** Each reader gets the events of the directories that it may list. */
const EVENTS = "/log/events";
/** Likewise, for the directories that the reader writes to it. That changes no file. */
export const WATCH = "/log/watch";
/** Other nodes' exports are never re-exported. */
const OTHERS = "/n";
/** Compute paths: `/x/PIPELINE/PATH` is what a pipeline makes of the file at PATH. */
const COMPUTE_PATH = /^\/x(?:\/[^/]+(\/.*)?)?$/;
/** Each user sees only their own texts of refused saves. */
const REFUSED = "/x/@refused";
/** A job names its inputs, and the rights to each are checked when it runs. */
const JOB = "/x/@job";

const ALLOW: Decision = { effect: "allow", rule: "an export in lux9.yaml allows it" };
const FOLLOWS: Decision = {
  effect: "allow",
  rule: "other nodes may follow changes of what is exported to them",
};
const LEADS_THERE: Decision = { effect: "allow", rule: "the directory leads to what is exported" };
const NOT_EXPORTED: Decision = { effect: "deny", rule: "no export in lux9.yaml has this path" };
const READ_ONLY_GRANT: Decision = {
  effect: "deny",
  rule: "it is allowed for reading only: lux9 mesh allow with --write allows changes",
};
const NO_COMPUTING: Decision = {
  effect: "deny",
  rule: 'translators do not run for this node here: "compute: true" in lux9.yaml allows that',
};
const COMPUTED_STAYS: Decision = {
  effect: "deny",
  rule: "compute paths have no names or attributes to change",
};
const EXPORT_STAYS: Decision = { effect: "deny", rule: "what is exported can be changed, not removed" };
const BIND: Decision = { effect: "deny", rule: "only the owner may change the namespace" };

/**
 * Whether another node may do that at an absolute path. It may
 * 1. read at and below each exported path,
 * 2. change what is there where the export says `write`; the exported name itself stays,
 * 3. run translators on it where the export says `compute`,
 * 4. walk through the directories that lead there, and read nothing of them,
 * 5. read `/log/events` and use `/log/watch`, and nothing else of the log,
 * 6. read its own refused saves and send jobs, if it may compute anywhere.
 */
export function mayExported(
  exports: readonly Export[],
  action: Action,
  path: string,
  who = "NODE",
): Decision {
  if (action === "bind") return BIND;
  const computed = COMPUTE_PATH.exec(path);
  if (
    path === JOB && action === "write" ||
    (path === JOB || isWithin(path, REFUSED)) && (action === "walk" || action === "read")
  ) {
    return exports.some(({ compute }) => compute) ? ALLOW : NO_COMPUTING;
  }
  if (computed) return mayCompute(exports, action, computed[1] ?? "/", who);
  if (isLog(path)) return mayFollow(action, path);
  if (isWithin(path, OTHERS)) return NOT_EXPORTED;
  const holding = exports.filter((one) => isWithin(path, one.path));
  if (holding.length === 0) {
    return action === "walk" && isOnTheWay(exports, path) ? LEADS_THERE : NOT_EXPORTED;
  }
  if (action === "walk" || action === "read") return ALLOW;
  if (action === "compute") return holding.some(({ compute }) => compute) ? ALLOW : NO_COMPUTING;
  const writable = holding.filter(({ write }) => write);
  if (writable.length === 0) return readOnly(holding, who);
  if (action === "remove" && writable.every((one) => one.path === path)) return EXPORT_STAYS;
  return ALLOW;
}

/** Names the innermost export with all its terms, since `lux9 mesh allow` replaces them. */
function readOnly(holding: readonly Export[], who: string): Decision {
  const { path, compute, require, isGrant } = holding.reduce((a, b) => b.path.length > a.path.length ? b : a);
  if (isGrant) return READ_ONLY_GRANT;
  const words = [who.replace(/^node:/, ""), path, "--write"];
  if (compute) words.push("--compute");
  if (require) words.push("--require", require);
  const command = `lux9 mesh allow ${words.map(shellWord).join(" ")}`;
  return {
    effect: "deny",
    rule: `it is exported for reading only. To allow changes, run on the node that exports it: ${command}`,
    isForPeer: true,
  };
}

function mayCompute(exports: readonly Export[], action: Action, target: string, who: string): Decision {
  const computing = exports.filter(({ compute }) => compute);
  if (computing.length === 0) return NO_COMPUTING;
  if (action === "walk" || action === "read" || action === "compute") {
    return mayExported(computing, action, target);
  }
  if (action !== "write") return COMPUTED_STAYS;
  // Saving a view runs a module, and writes the source.
  const computes = mayExported(computing, "compute", target);
  return computes.effect === "deny" ? computes : mayExported(exports, "write", target, who);
}

function mayFollow(action: Action, path: string): Decision {
  if (path === WATCH && action === "write") return FOLLOWS;
  const isAllowed = path === EVENTS || path === WATCH
    ? action === "walk" || action === "read"
    : action === "walk" && path === "/log";
  return isAllowed ? FOLLOWS : NOT_EXPORTED;
}

/** Whether a path is in the log, which no listing shows to other nodes. */
export function isLog(path: string): boolean {
  return isWithin(path, "/log");
}

/** Whether something below the path is exported, or may be soon, and the path itself is not. The root is there for every node. */
export function isOnTheWay(exports: readonly Export[], path: string): boolean {
  return (path === "/" || exports.some((one) => one.path !== path && isWithin(one.path, path))) &&
    !exports.some((one) => isWithin(path, one.path));
}

/** The names in a directory on the way that lead to what is exported. */
export function namesOnTheWay(exports: readonly Export[], dir: string): string[] {
  const above = dir === "/" ? "/" : `${dir}/`;
  const below = exports.filter(({ path }) => path.startsWith(above) && path !== above);
  return [...new Set(below.map(({ path }) => path.slice(above.length).split("/", 1)[0]))];
}
