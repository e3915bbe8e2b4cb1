import assert from "node:assert/strict";
import type { Peers } from "../peers.ts";
import { test } from "../testing/computing.ts";

const COUNT = 20;

/** Another node holds every file too. */
const peers = {
  isInMesh: () => true,
  originOf: (_file, { qid }) => ({
    id: `${qid.path} ${qid.version}`,
    isAbsent: () => false,
    isInPartialCopy: () => false,
    address: () => undefined,
    holders: () => ["other"],
  }),
} as Partial<Peers> as Peers;

test(
  "inputs that other nodes hold join groups once their runs have proved short",
  { peers },
  async (computing) => {
    for (let i = 0; i < COUNT; i++) await computing.write(`${i}.txt`, `${i}\n`);
    await computing.write("long.fn", "each: '*.txt'\npipe: head:1\n");
    await computing.write("short.fn", "each: '*.txt'\npipe: head:2\n");
    const { runTimes } = computing.outputs.options.compute;
    runTimes.isShort = ({ args }) => args.join().includes("2") && computing.runs("head") >= COUNT + 3;
    /** The number of outputs that were made outside groups. */
    async function aloneCount(name: string): Promise<number> {
      const directory = await computing.output(name);
      let count = 0;
      for (let from: number | undefined = 0; from !== undefined;) {
        const { made, hasGroups, next } = await directory.make(computing.call(), { from, jobs: 1 });
        if (!hasGroups) count += made!.length;
        from = next;
      }
      return count;
    }
    assert.equal(await aloneCount("long"), COUNT);
    assert.equal(await aloneCount("short"), 3);
    assert.equal(computing.runs("head"), 2 * COUNT);
  },
);
