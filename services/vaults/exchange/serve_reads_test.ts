import assert from "node:assert/strict";
import { decodeDescriptor } from "../../../state/chunks/mod.ts";
import { ROOT_INO } from "../../../state/store/mod.ts";
import { noise } from "../../../tests/support/noise.ts";
import type { Head } from "../head/mod.ts";
import { Objects, OpenVault } from "../objects/mod.ts";
import { volumeFacts } from "../job/mod.ts";
import { replicaOf } from "./conversation.ts";
import { serveReads } from "./serve_reads.ts";
import { World } from "./testing/vaults.ts";

Deno.test("a cache may evict only the chunks that the vault has in a sound pack, under its claim", async () => {
  await using world = new World();
  const laptop = await world.copy();
  const { store, secret, key } = laptop;
  await laptop.write("stored", noise(5000, 1));
  await laptop.update({ claim: { name: "laptop" } });
  await laptop.write("unsent", noise(5000, 2));
  await store.caughtUp();
  const ids = ["stored", "unsent"].map((name) =>
    decodeDescriptor(store.index.node(store.index.edge(ROOT_INO, name)!.ino)!.content!).id!
  );
  const seen = laptop.memory.head!;
  const [claim] = seen.claims!;

  await world.locked("write", async (locked) => {
    await using vault = new OpenVault(new Objects(locked), seen, { secret, key, onCommit: async () => {} });
    const packs = (await vault.chunks()).catalog.placesOf(ids[0]).map(({ pack }) => pack.name);

    /** The vault's answer for both files, after its head has changed like this. */
    async function answerAfter(changes: Partial<Head>): Promise<readonly boolean[] | string | undefined> {
      await vault.commit({ claims: [claim], damaged: undefined, ...changes });
      let answer: readonly boolean[] | string | undefined;
      await serveReads(
        { secrets: [secret], work: world.path() },
        {
          store: locked,
          replica: replicaOf(store),
          known: () =>
            Promise.resolve({ seen, writers: undefined, self: volumeFacts(store, "data").incarnation }),
          nextQuestion(given) {
            answer = given;
            return Promise.resolve(given === undefined ? ids : undefined);
          },
        },
      );
      return answer;
    }

    assert.deepEqual(await answerAfter({}), [true, false]);
    assert.deepEqual(await answerAfter({ damaged: packs }), [false, false]);
    assert.deepEqual(await answerAfter({ claims: [{ ...claim, released: packs }] }), [false, false]);
    for (const claims of [[{ ...claim, isStale: true }], []]) {
      assert.match(String(await answerAfter({ claims })), /does not record this node's claim/);
    }
  });
});
