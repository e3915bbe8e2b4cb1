import type { Principal } from "../../9p/mod.ts";
import type { ChangeEvent } from "../../namespace/mod.ts";

const PATH_MAX = 16 * 1024;
/** What others call their changes, and what they are here. What they mount is a part of their tree that changes as a whole. */
const EVENTS: Readonly<Record<string, ChangeEvent["event"]>> = {
  create: "create",
  remove: "remove",
  rename: "rename",
  write: "write",
  setattr: "setattr",
  restore: "restore",
  mount: "restore",
  unmount: "restore",
};

/**
 * The changes in lines of another node's `/log/events`, with the paths that they have there. What it was told by others
 * itself, and what is no change, is left out. `by`: whose they are here, as its users are nobody here.
 */
export function changesIn(lines: Uint8Array, by: Principal, via: string): ChangeEvent[] {
  return new TextDecoder().decode(lines).split("\n").flatMap((line): ChangeEvent[] => {
    const { event, path, from, via: further } = parse(line);
    const known = typeof event === "string" && Object.hasOwn(EVENTS, event) ? EVENTS[event] : undefined;
    if (known === undefined || further !== undefined || !isPath(path)) return [];
    if (known !== "rename") return [{ event: known, path, user: by, via }];
    return isPath(from) ? [{ event: known, path, from, user: by, via }] : [];
  });
}

function parse(line: string): Record<string, unknown> {
  try {
    return JSON.parse(line) ?? {};
  } catch {
    return {};
  }
}

/** Whether it leads to a place within a tree. */
function isPath(value: unknown): value is string {
  return typeof value === "string" && value.length <= PATH_MAX && value.startsWith("/") &&
    (value === "/" || !value.slice(1).split("/").some((name) => ["", ".", ".."].includes(name)));
}
