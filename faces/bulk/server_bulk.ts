import { O, S } from "../../9p/client_only.ts";
import type { Call, FileServer, Later } from "../../9p/mod.ts";
import { Serial } from "../../lib/serial.ts";
import { Slice } from "../../lib/turns.ts";
import { Errno, errnoOf, NineError } from "../../os/mod.ts";
import { type Bulk, type BulkEntry, CONTENT_BYTES_MAX, type Expected, type NewEntry } from "./bulk.ts";
import { checkPath, HeldFiles, split } from "./held_files.ts";
import { listTree, removeTree } from "./whole_trees.ts";

/** Calls under way from which `room` makes the caller wait. */
const QUEUED_MAX = 256;
/** Each pause between slices costs a switch of threads, which takes milliseconds while all cores are busy. */
const SLICE_MS = 8;
const NO_BYTES = new Uint8Array();

/**
 * A `Bulk` on a directory of a file server, which must stay held. Every step is an ordinary call as `call.user`, so a
 * server with a guard checks each entry. It takes turns with other work of the isolate, until `call.signal` aborts.
 */
export function serverBulk(server: FileServer<object>, root: object, call: Call, sliceMs = SLICE_MS): Bulk {
  const files = new HeldFiles(server, root, call);
  const serial = new Serial();
  const slice = new Slice(sliceMs);
  let queued = 0;

  function breathe(): Later<void> {
    if (call.signal.aborted) throw new NineError("EINTR", "The work was cancelled");
    const turn = slice.breathe();
    if (turn) files.forget();
    return turn;
  }

  function run<T>(path: string, step: () => Later<T>): Promise<T> {
    queued++;
    return serial.run(async () => {
      try {
        checkPath(path);
        await breathe();
        return await step();
      } finally {
        if (--queued === 0) files.forget();
      }
    });
  }

  return {
    put: (path, entry, expected) => run(path, () => put(files, path, entry, expected)),
    get: (path, wanted) => run(path, () => files.at(path, (node) => files.describe(path, node, wanted))),
    change: (path, change, expected) =>
      run(path, () =>
        files.at(path, async (node) => {
          await check(files, path, node, expected);
          await files.change(node, undefined, change);
          return await files.describe(path, node);
        })),
    rename: (path, target, expected) => run(path, () => rename(files, path, target, expected)),
    remove: (path, expected) =>
      run(path, () =>
        files.at(below(path), async (node) => {
          await check(files, path, node, expected);
          await server.remove!(node, call);
        })),
    removeTree: (path) => run(path, () => removeTree(files, below(path), breathe)),
    async *list(path, wanted = {}) {
      const pages = listTree(files, path, wanted, breathe);
      for (let next; !(next = await run(path, () => pages.next())).done;) yield next.value;
    },
    sync: () => run("", () => server.fsync?.(root, undefined, false, call)),
    room: () => queued < QUEUED_MAX ? undefined : serial.idle.then(() => {}),
    [Symbol.asyncDispose]: () => serial.idle.then(() => {}),
  };
}

async function put(files: HeldFiles, path: string, entry: NewEntry, expected?: Expected): Promise<BulkEntry> {
  const type = entry.mode & S.IFMT;
  if (type !== S.IFREG && type !== S.IFDIR && type !== S.IFLNK) {
    throw new NineError("EINVAL", `The type 0o${type.toString(8)}; allowed: file, directory, symbolic link`);
  }
  const { byteLength } = entry.bytes ?? NO_BYTES;
  if (byteLength > CONTENT_BYTES_MAX) {
    throw new NineError("EFBIG", `Contents of ${byteLength} bytes; the limit is ${CONTENT_BYTES_MAX}`);
  }
  if (expected === "absent" || expected === undefined && !await exists(files, path)) {
    return await create(files, below(path), entry);
  }
  return await files.at(path, async (node) => {
    const there = await files.describe(path, node);
    if ((there.mode & S.IFMT) !== type || type === S.IFLNK && there.target !== entry.target) {
      throw new NineError("EEXIST", `${JSON.stringify(path)} exists and cannot become that: remove it first`);
    }
    if (type === S.IFREG) await overwrite(files, path, node, entry, expected);
    else {
      await check(files, path, node, expected);
      await files.change(node, undefined, entry);
    }
    return await files.describe(path, node);
  });
}

function exists(files: HeldFiles, path: string): Promise<boolean> {
  return files.at(path, () => true).catch((thrown) =>
    errnoOf(thrown) === Errno.ENOENT ? false : Promise.reject(thrown)
  );
}

async function create(files: HeldFiles, path: string, entry: NewEntry): Promise<BulkEntry> {
  const { server, call } = files;
  const { dir: above, name } = split(path);
  const dir = await files.directory(above);
  const uid = call.user.name;
  if ((entry.mode & S.IFMT) !== S.IFREG) {
    const made = await server.make!(dir, name, { mode: entry.mode, uid, target: entry.target }, call);
    return await files.holding(made, async (node) => {
      // Without a change, a directory keeps the setgid bit that it inherits.
      await files.change(node, undefined, { ...entry, mode: undefined });
      return await files.describe(path, node);
    });
  }
  const { node, handle } = await server.create!(dir, name, { mode: entry.mode | 0o200, uid }, O.WRONLY, call);
  server.hold?.(node);
  try {
    try {
      await files.write(node, handle, entry.bytes ?? NO_BYTES);
      await files.change(node, handle, entry);
    } finally {
      await server.close?.(node, handle, call);
    }
    return await files.describe(path, node);
  } catch (thrown) {
    await Promise.try(() => server.remove!(node, call)).catch(() => {});
    throw thrown;
  } finally {
    server.drop?.(node);
  }
}

/** An open may wait, as for a borrow. So the check comes after a first open, and only a second one truncates. */
function overwrite(files: HeldFiles, path: string, node: object, entry: NewEntry, expected?: Expected) {
  const write = () =>
    files.opened(node, O.WRONLY | O.TRUNC, async (handle) => {
      await files.write(node, handle, entry.bytes ?? NO_BYTES);
      await files.change(node, handle, entry);
    });
  if (expected === undefined) return write();
  return files.opened(node, O.WRONLY, () => check(files, path, node, expected).then(write));
}

async function rename(files: HeldFiles, path: string, target: string, expected?: Expected) {
  checkPath(target);
  const { dir, name } = split(below(target));
  return await files.at(below(path), async (node) => {
    if (typeof expected === "object") {
      await files.at(target, (there) => check(files, target, there, expected));
    }
    await files.server.rename!(node, await files.directory(dir), name, expected === "absent", files.call);
    return await files.describe(target, node);
  });
}

async function check(files: HeldFiles, path: string, node: object, expected?: Expected): Promise<void> {
  if (expected === undefined) return;
  if (expected === "absent") throw new NineError("EEXIST", `${JSON.stringify(path)} exists`);
  const { qid } = await files.server.getattr(node, undefined, files.call);
  if (qid.path === expected.id && qid.version === expected.version) return;
  throw new NineError("ESTALE", `${JSON.stringify(path)} has changed since it was read`);
}

function below(path: string): string {
  if (path !== "") return path;
  throw new NineError("EINVAL", "The directory itself cannot be made, moved or removed: name a file in it");
}
