import assert from "node:assert/strict";
import { type Disk, realDisk } from "../disk/mod.ts";
import { DATABASE_LOG, DatabaseGuard } from "../guard/mod.ts";
import { FRAME, type FromWorker } from "../volume/mod.ts";
import type { ExchangeSessions } from "../copies/exchange_sessions.ts";
import { ExclusiveWork } from "./exclusive_work.ts";
import { VolumeWriter } from "./volume_writer.ts";
import { writerExchanges } from "./writer_exchanges.ts";

const OPTIONS = { owned: { uid: "me", gid: "us" }, checkpointOperations: 50_000 };
const SETTLES = { do: "sync", settles: true };

interface Side {
  readonly exchanges: ExchangeSessions;
  readonly exclusiveWork: ExclusiveWork;
  readonly writer: VolumeWriter;
  /** The messages to the main isolate, with `durable` for each sync of the database. */
  readonly events: string[];
}

/** The Worker's side of a volume, without a main isolate. */
async function withSide(act: (side: Side) => Promise<void>): Promise<void> {
  const folder = await Deno.makeTempDir({ prefix: "lux9-keeper-exchanges-" });
  const events: string[] = [];
  const real = realDisk(folder);
  const disk: Disk = {
    open(path, options) {
      if (path === DATABASE_LOG) events.push("durable");
      return real.open(path, options);
    },
    list: (path) => real.list(path),
    rename: (from, to) => real.rename(from, to),
    remove: (path) => real.remove(path),
    makeFolder: (path) => real.makeFolder(path),
    syncFolder: (path) => real.syncFolder(path),
    syncFolderBlocking: (path) => real.syncFolderBlocking(path),
  };
  const guard = new DatabaseGuard(disk);
  guard.open(0);
  const writer = new VolumeWriter(disk, folder, OPTIONS, guard);
  const post = ({ kind }: FromWorker) => void events.push(kind);
  const exclusiveWork = new ExclusiveWork({ post, onFailed: () => {} });
  const exchanges = writerExchanges({ writer: () => writer, folder: () => folder, exclusiveWork, post });
  try {
    events.length = 0;
    await act({ exchanges, exclusiveWork, writer, events });
  } finally {
    exchanges.end();
    writer[Symbol.dispose]();
    guard[Symbol.dispose]();
    await Deno.remove(folder, { recursive: true });
  }
}

const request = (value: unknown) => ({
  kind: FRAME.word,
  payload: new TextEncoder().encode(JSON.stringify(value)),
});
const turn = () => new Promise((next) => setTimeout(next, 0));

Deno.test("changes are durable before they are reported, even if an exchange only waits for local changes", async () => {
  await withSide(async ({ exchanges, exclusiveWork, writer, events }) => {
    exchanges.frame({ kind: "exchange", id: 1, frame: request(SETTLES) });
    await turn();
    assert.deepEqual(events, ["holds"]);
    exclusiveWork.held({ kind: "held", last: 0, files: [] });
    exclusiveWork.take(writer);
    assert.deepEqual(events.slice(1, 3), ["durable", "received"]);
    await turn();
    assert.ok(events.includes("exchange"), "it goes on");
  });
});

Deno.test("an exchange that ended while it waited for local changes does not begin on later frames", async () => {
  await withSide(async ({ exchanges, exclusiveWork, events }) => {
    exchanges.frame({ kind: "exchange", id: 1, frame: request(SETTLES) });
    await turn();
    exchanges.end();
    // The main isolate does not know yet that the exchange has ended.
    exchanges.frame({ kind: "exchange", id: 1, frame: { kind: FRAME.message, payload: new Uint8Array(8) } });
    await turn();
    events.length = 0;
    exclusiveWork.unheld({ kind: "unheld", errno: 28, message: "No space left on device" });
    await turn();
    await turn();
    assert.deepEqual(events.filter((kind) => kind === "exchange"), []);
  });
});
