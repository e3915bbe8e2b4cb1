import { namesOf, S } from "../../9p/client_only.ts";
import { serverSide } from "../../9p/client/copy/mod.ts";
import type { CopyLocation, CopySide, FileServer, Source } from "../../9p/mod.ts";
import type { Bulk } from "../../faces/client/bulk/mod.ts";
import { loadUsers } from "../../node/users/users.ts";
import { host } from "../../servers/host/mod.ts";

const loadBulk = (): Promise<typeof import("../../faces/client/bulk/mod.ts")> =>
  import(import.meta.resolve("../../faces/client/bulk/mod.ts"));

/** Kept small: a copy visits each file once, and cached entries only burden the garbage collector. */
const PLACES_MAX = 256;
/** A command has no other clients, so it pauses only to notice ^C. */
const SLICE_MS = 50;

export interface MachineSide extends CopySide, Disposable {
  /** The files below a folder. */
  bulk(folder: string): Promise<Bulk>;
}

/** The files of this machine as one side of a copy, with all attributes that the host server supports. */
export function machineSide(): MachineSide {
  const { principals, owner } = loadUsers({ users: {}, groups: {} });
  const server = host("/", { principals, placesMax: PLACES_MAX, closesIdle: false });
  const files = server as FileServer<object>;
  const call = { user: owner, signal: new AbortController().signal };
  return Object.assign(serverSide(files, call), {
    async bulk(folder: string) {
      const { serverBulk } = await loadBulk();
      const names = namesOf(await Deno.realPath(folder));
      let dir = await files.attach("", call);
      for (const name of names) dir = await files.walk(dir, name, call);
      // Held until the server is disposed of.
      files.hold?.(dir);
      return serverBulk(files, dir, call, SLICE_MS);
    },
    [Symbol.dispose]: () => server[Symbol.dispose](),
  });
}

/** The source of a copy at a path of this machine. Without `isTree`, symlinks are followed. */
export async function machineSource(machine: CopySide, path: string, isTree: boolean): Promise<CopyLocation> {
  // A pipe, as `<(command)` gives it, has no path that it could be found by again.
  const isPipe = !isTree && !await machine.stat(path, true) && (await Deno.stat(path)).isFifo;
  return { side: isPipe ? streamSide(machine, () => Deno.open(path)) : machine, path };
}

/** A stream as the source of a copy, under any path. */
export function streamSide(
  machine: CopySide,
  open: () => Promise<Source & Disposable>,
  identity: CopySide["identity"] | undefined = undefined,
): CopySide {
  const now = { sec: Math.floor(Date.now() / 1000), nsec: 0 };
  const mode = (identity ? S.IFREG : S.IFIFO) | 0o666;
  const attr = {
    mode,
    uid: "",
    gid: "",
    size: 0,
    atime: now,
    mtime: now,
    rdev: 0,
    nlink: 1,
    id: 0,
    version: 0,
    isSparse: false,
  };
  return {
    ...machine,
    stat: () => Promise.resolve(attr),
    identity: identity ?? (() => Promise.resolve(undefined)),
    async source() {
      const file = await open();
      return {
        read: (into) => file.read(into),
        [Symbol.asyncDispose]: () => Promise.resolve(file[Symbol.dispose]()),
      };
    },
  };
}
