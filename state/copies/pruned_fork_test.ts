/** A replica is rolled back to a point that its peer's journal no longer has. */
import assert from "node:assert/strict";
import { copyFolder } from "../testing/folder_exchange.ts";
import { Volume } from "../testing/volume_client.ts";
import { receiveClone, verify } from "../worker/mod.ts";
import { asOriginal, begun, meet, SHORT, shortened } from "../testing/meetings.ts";
import { slow } from "../../tests/support/form.ts";
import { inFolder } from "../../tests/support/lux9_command.ts";

const LOST = 4;

interface Replicas {
  readonly folder: string;
  readonly restored: Volume;
  /** Has the lost writes, and has pruned their records. */
  readonly peer: Volume;
  /** Has been offline since the snapshot. */
  readonly stale: Volume;
}

function afterRollback(act: (replicas: Replicas) => Promise<void>, options?: typeof SHORT): Promise<void> {
  return inFolder(async (folder) => {
    const own = `${folder}/own`;
    await begun(own);
    for (const name of ["peer", "stale"]) copyFolder(own, `${folder}/${name}`);
    {
      await using peer = await Volume.open(`${folder}/peer`, SHORT);
      await using stale = await Volume.open(`${folder}/stale`);
      {
        await using volume = await Volume.open(own);
        for (const other of [peer, stale, peer, stale]) await meet(volume, other);
      }
      copyFolder(own, `${folder}/snapshot`);
      {
        await using volume = await Volume.open(own);
        await write(volume, "lost", LOST);
        await meet(volume, peer);
      }
      await shortened(peer);
      Deno.removeSync(own, { recursive: true });
      Deno.renameSync(`${folder}/snapshot`, own);
      asOriginal(own);
      await using restored = await Volume.open(own, options);
      await act({ folder, restored, peer, stale });
    }
    for (const name of ["own", "peer", "stale"]) assert.deepEqual(verify(`${folder}/${name}`).problems, []);
  });
}

async function write(volume: Volume, branch: string, count: number): Promise<void> {
  for (let i = 0; i < count; i++) await volume.put(`${branch} ${i}`, `text of ${branch} ${i}`);
}

/** The meeting in which a replica yields its branch ends early. */
async function recover(a: Volume, b: Volume): Promise<void> {
  await assert.rejects(meet(a, b), /the next sync catches up/);
  await meet(a, b);
}

function filesOf(...volumes: Volume[]): Set<string> {
  return new Set(volumes.flatMap((volume) => volume.tree()));
}

for (const count of [LOST, 2 * LOST]) {
  Deno.test(`a replica that lost ${LOST} writes and made ${count} new ones ends up with all`, () =>
    afterRollback(async ({ restored, peer }) => {
      await write(restored, "new", count);
      const expected = filesOf(restored, peer);
      await recover(peer, restored);
      assert.deepEqual(filesOf(restored), expected);
      assert.ok(restored.store.index.meta("rolledBack"));
    }));
}

for (const [count, first] of [[2, "restored"], [2, "stale"], [2 * LOST, "restored"]] as const) {
  slow.test(`${count} new writes that a stale replica confirmed survive, if the ${first} one recovers first`, () =>
    afterRollback(async ({ restored, peer, stale }) => {
      await write(restored, "new", count);
      await meet(restored, stale);
      await restored.put("unconfirmed", "unconfirmed");
      await stale.put("of stale", "of stale");
      const expected = filesOf(restored, peer, stale);
      const [one, other] = first === "stale" ? [stale, restored] : [restored, stale];
      await recover(one, peer);
      await recover(other, one);
      await meet(other, peer);
      for (const volume of [restored, peer, stale]) assert.deepEqual(filesOf(volume), expected);
    }));
}

slow.test("replicas that have both pruned the fork refuse to merge, and a new copy syncs again", () =>
  afterRollback(async ({ folder, restored, peer }) => {
    await write(restored, "new", 2);
    await shortened(restored);
    const before = [restored.tree(), peer.tree()];
    await assert.rejects(meet(restored, peer), /nothing was merged.*lux9 unsubscribe/);
    await assert.rejects(meet(peer, restored), /nothing was merged.*lux9 unsubscribe/);
    assert.deepEqual([restored.tree(), peer.tree()], before);

    await receiveClone(`${folder}/again`, await peer.source());
    await using again = await Volume.open(`${folder}/again`);
    await write(again, "new", 2);
    await meet(again, peer);
    assert.deepEqual(filesOf(peer), new Set(before.flat()));
  }, SHORT));
