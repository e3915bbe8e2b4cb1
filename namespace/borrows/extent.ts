/** Which files a borrowed path stands for. */
import { type Entry, O, Qt, REACHED_BY_XATTR, type RequestContext } from "../../9p/mod.ts";
import { Slice } from "../../lib/async/turns.ts";
import { type Location, locationOf } from "../aliases.ts";
import type { Mount } from "../mount.ts";
import type { Backing, Node } from "../node.ts";
import { optionalXattr } from "../operations/optional_xattr.ts";

/** In a larger folder, every file with a second name counts as covered. */
const FILES_MAX = 1_000_000;
const WAYS_MAX = 16;
const PAGE_ENTRIES = 1024;

/**
 * The stored files and folders that a node shows: its union members, and everything that is mounted below it. Control files are
 * left out, so that the owner can always command the node. So are snapshots and `/x`, which nobody writes.
 */
export function rootsOf(node: Node, isControl: (top: string) => boolean): Backing[] {
  const { point } = node;
  const below = [...point?.mounted() ?? []].filter((one) => one !== point);
  const all = point ? [point, ...below].flatMap(({ backings }) => backings) : [node as Backing];
  // A backup that borrows `/` must not hold back a set-point, so a device counts only if the path is in it.
  const isInDevice = (point?.backings ?? all).some(({ mount }) => isDevice(mount));
  return all.filter(({ mount }) => isStored(mount, isControl) || isInDevice && isDevice(mount));
}

/** The places through which a server says that a file can be read or changed too. */
export async function otherWaysTo({ mount, inner }: Backing, call: RequestContext): Promise<Location[]> {
  const { server, source } = mount;
  // In a store of plain files, users set the attributes.
  if (source.origin || server.qid(inner).version !== 0 || server.parent(inner) === inner) return [];
  const value = await optionalXattr(server, inner, REACHED_BY_XATTR, call);
  const { store } = locationOf(mount, inner);
  return value
    ? new TextDecoder().decode(value).split("\n", WAYS_MAX).map((name) => ({ store, names: [name] }))
    : [];
}

/** Whether it shows a driver of `/dev`. */
export function isDevice({ bound, isExportable, point }: Mount): boolean {
  return bound ? isDevice(bound) : isExportable === "by grant" && point.path.startsWith("/dev/");
}

function isStored(mount: Mount, isControl: (top: string) => boolean): boolean {
  if (mount.bound) return isStored(mount.bound, isControl);
  const { origin } = mount.source;
  if (origin) return origin.kind === "store";
  const [, top] = mount.point.path.split("/");
  return top !== "" && !isControl(top);
}

/** The qid.paths of all files at and below the roots; undefined if there are too many. */
export async function filesIn(
  roots: readonly Backing[],
  call: RequestContext,
): Promise<Set<number> | undefined> {
  const files = new Set<number>();
  const slice = new Slice();

  /** Adds the entries of a folder, and returns the names of the folders among them. */
  async function list({ server, source }: Mount, dir: object): Promise<string[]> {
    const folders: string[] = [];
    const handle = await server.open?.(dir, O.RDONLY, call);
    try {
      for (let cookie: Entry["cookie"] = 0; files.size <= FILES_MAX;) {
        await slice.yieldIfDue();
        call.signal.throwIfAborted();
        const page: Entry[] = await server.list!(dir, handle, cookie, PAGE_ENTRIES, false, call);
        if (page.length === 0) return folders;
        for (const { name, qid } of page) {
          files.add(source.path(qid.path));
          if (qid.type & Qt.DIR) folders.push(name);
        }
        cookie = page.at(-1)!.cookie;
      }
      return [];
    } finally {
      await server.close?.(dir, handle, call);
    }
  }

  async function add(mount: Mount, inner: object): Promise<void> {
    const { server, source } = mount;
    const qid = server.qid(inner);
    files.add(source.path(qid.path));
    if (!(qid.type & Qt.DIR) || files.size > FILES_MAX) return;
    server.hold?.(inner);
    try {
      for (const name of await list(mount, inner)) await add(mount, await server.walk(inner, name, call));
    } finally {
      server.drop?.(inner);
    }
  }

  for (const { mount, inner } of roots) await add(mount, inner);
  return files.size <= FILES_MAX ? files : undefined;
}
