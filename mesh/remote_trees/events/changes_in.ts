import type { ChangeEvent } from "../../../namespace/mod.ts";

const PATH_MAX = 16 * 1024;
/** Maps a peer's events to local ones. A mount or unmount there replaces a whole subtree, as a restore does. */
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
 * Parses lines of another node's `/log/events` into changes, with that node's paths. Leaves out events that it relays from
 * further nodes. Their user is the node `via`, as its own users mean nothing here.
 */
export function changesIn(lines: Uint8Array, via: string): ChangeEvent[] {
  const by = byNode(via);
  return new TextDecoder().decode(lines).split("\n").flatMap((line): ChangeEvent[] => {
    const { event, path, from, via: further } = parse(line);
    const known = typeof event === "string" && Object.hasOwn(EVENTS, event) ? EVENTS[event] : undefined;
    if (known === undefined || further !== undefined || !isPath(path)) return [];
    if (known !== "rename") return [{ event: known, path, ...by }];
    return isPath(from) ? [{ event: known, path, from, ...by }] : [];
  });
}

export function byNode(via: string): Pick<ChangeEvent, "user" | "via"> {
  return { user: `node:${via}`, via };
}

function parse(line: string): Record<string, unknown> {
  try {
    return JSON.parse(line) ?? {};
  } catch {
    return {};
  }
}

/** Whether it is a clean absolute path, which cannot leave the tree. */
function isPath(value: unknown): value is string {
  return typeof value === "string" && value.length <= PATH_MAX && value.startsWith("/") &&
    (value === "/" || !value.slice(1).split("/").some((name) => ["", ".", ".."].includes(name)));
}
