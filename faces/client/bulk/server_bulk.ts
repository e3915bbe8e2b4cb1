import type { FileServer, MaybePromise, RequestContext } from "../../../9p/mod.ts";
import { Serial } from "../../../lib/async/serial.ts";
import { Slice } from "../../../lib/async/turns.ts";
import { NineError } from "../../../os/mod.ts";
import type { Bulk } from "./bulk.ts";
import { HeldFiles } from "./held_files.ts";
import { checkPath } from "./paths.ts";
import { listTree, removeTree } from "./whole_trees.ts";

/** Calls under way from which `room` makes the caller wait. */
const QUEUED_MAX = 256;
/** Each pause between slices costs a switch of threads, which takes milliseconds while all cores are busy. */
const SLICE_MS = 8;

/**
 * A `Bulk` on a directory of a file server, which must stay held. Every step is an ordinary call as `call.user`, so a
 * server with a guard checks each entry. It takes turns with other work of the isolate, until `call.signal` aborts.
 */
export function serverBulk(
  server: FileServer<object>,
  root: object,
  call: RequestContext,
  sliceMs = SLICE_MS,
): Bulk {
  const files = new HeldFiles(server, root, call);
  const serial = new Serial();
  const slice = new Slice(sliceMs);
  let queued = 0;

  function yieldIfDue(): MaybePromise<void> {
    if (call.signal.aborted) throw new NineError("EINTR", "The work was cancelled");
    const turn = slice.yieldIfDue();
    if (turn) files.forget();
    return turn;
  }

  function run<T>(path: string, step: () => MaybePromise<T>): Promise<T> {
    queued++;
    return serial.run(async () => {
      try {
        checkPath(path);
        await yieldIfDue();
        return await step();
      } finally {
        if (--queued === 0) files.forget();
      }
    });
  }

  return {
    create: (path, entry) => run(path, () => files.create(below(path), entry)),
    change: (path, attributes) => run(path, () => files.change(path, attributes)),
    removeTree: (path) => run(path, () => removeTree(files, below(path), yieldIfDue)),
    async *list(path) {
      const pages = listTree(files, path, yieldIfDue);
      for (let next; !(next = await run(path, () => pages.next())).done;) yield next.value;
    },
    room: () => queued < QUEUED_MAX ? undefined : serial.idle.then(() => {}),
    [Symbol.asyncDispose]: () => serial.idle.then(() => {}),
  };
}

function below(path: string): string {
  if (path !== "") return path;
  throw new NineError("EINVAL", "The directory itself cannot be made or removed: name a file in it");
}
