/** Test helpers: two replicas of a volume, with their file servers. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { VolumeStore } from "../../../state/volume/mod.ts";
import { copyFolder, newsFrom } from "../../../state/testing/folder_exchange.ts";
import { verify } from "../../../state/worker/mod.ts";
import { call, type Dentry, now, type Server } from "./fixture.ts";
import { volume } from "../mod.ts";

export interface Side {
  readonly server: Server;
  readonly root: Dentry;
  readonly store: VolumeStore;
}

export interface Pair {
  readonly a: Side;
  readonly b: Side;
  /** Merges the changes of `from` into `to`. */
  receive(to: Side, from: Side): Promise<void>;
}

/** Runs `act` on two replicas that start out equal. Both must pass verification afterwards. */
export async function withPair(
  before: (side: Side) => void,
  act: (pair: Pair) => Promise<void>,
): Promise<void> {
  const folder = await Deno.makeTempDir({ prefix: "lux9-receive-" });
  try {
    const [first, second] = ["a", "b"].map((name) => join(folder, name));
    const open = async (folder: string): Promise<Side> => {
      const onError = (message: string) => {
        throw new Error(message);
      };
      const store = await VolumeStore.open(folder, { onTrouble: onError });
      const server = volume(store);
      return { server, root: now(server.attach("", call)), store };
    };
    const origin = await open(first);
    before(origin);
    await origin.store.close();
    copyFolder(first, second);
    const sides = [await open(first), await open(second)];
    // Between equal clocks the higher author wins. Sort so that this is the second side.
    sides.sort((a, b) =>
      String(a.store.status().incarnation) < String(b.store.status().incarnation) ? -1 : 1
    );
    const [a, b] = sides;
    const receive = async (to: Side, from: Side) => {
      await Promise.all([to.store.caughtUp(), from.store.caughtUp()]);
      assert.deepEqual(await to.store.receive(newsFrom(from.store.folder, to.store.folder)), []);
    };
    try {
      await act({ a, b, receive });
    } finally {
      for (const { store } of sides) await store.close();
    }
    for (const { store } of sides) assert.deepEqual(verify(store.folder).problems, []);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}
