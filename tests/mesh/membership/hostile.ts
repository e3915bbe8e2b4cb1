/** A real node whose program was modified shares a volume with two honest ones. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import { DatabaseSync } from "node:sqlite";
import { fileURLToPath } from "node:url";
import { Tree } from "../../../9p/mod.ts";
import { run } from "../../support/lux9_command.ts";
import { until } from "../../support/slowness.ts";
import { allEqual } from "../files.ts";
import { Lab, type LabNode } from "../lab.ts";
import type { MeshCase } from "../mesh_case.ts";
import type { Misdeed } from "./misdeeds.ts";

const MODIFIED = fileURLToPath(new URL("modified_node.ts", import.meta.url));
const WAIT_MS = 30_000;
const FILE_BYTES = 8 << 20;
/** Removes the files below $1 that $2 does not have. */
const DROP_NEW_FILES = 'cd "$1"; for file in $(find . -type f); do [ -e "$2/$file" ] || rm "$file"; done';

async function write(node: LabNode, name: string, bytes: Uint8Array): Promise<void> {
  await using tree = await Tree.dial(node.node.socket);
  await tree.writeFile(`/data/${name}`, bytes);
}

/** Throws as soon as the node shows bytes that were never written. Says how long it took, ms. */
async function arrives(node: LabNode, name: string, bytes: Uint8Array): Promise<number> {
  await using tree = await Tree.dial(node.node.socket);
  return await until(`${node.name} has ${name}`, async () => {
    const read = await tree.readFile(`/data/${name}`).catch(() => new Uint8Array());
    assert.ok(Buffer.compare(read, bytes.subarray(0, read.length)) === 0, `${name} has wrong bytes`);
    return read.length === bytes.length;
  }, WAIT_MS);
}

export const HOSTILE: readonly MeshCase[] = [{
  name: "hostile: a modified node is refused or ridden out, and the others go on",
  async run({ tell }) {
    await using lab = await Lab.meshed(["alpha", "beta", "hostile"]);
    const [alpha, beta, hostile] = lab.nodes;
    const named = async (reason: RegExp) => {
      const isTold = async () => reason.test(JSON.stringify((await alpha.status()).volumes));
      await until(`alpha's status has ${reason}`, isTold, WAIT_MS);
      assert.match(await alpha.run("why", "/n/hostile"), reason);
    };
    const contents = new Map<Misdeed, Uint8Array>();
    const begin = async (misdeed: Misdeed) => {
      await hostile.stop("SIGKILL");
      await hostile.start([
        "env",
        `LUX9_MISDEED=${misdeed}`,
        Deno.execPath(),
        "run",
        "-A",
        "--cached-only",
        MODIFIED,
      ]);
      contents.set(misdeed, randomBytes(FILE_BYTES));
      await write(hostile, misdeed, contents.get(misdeed)!);
    };
    const othersGoOn = async (beside: string) => {
      for (const [from, to] of [[alpha, beta], [beta, alpha]]) {
        const name = `${from.name} beside ${beside}`;
        const bytes = randomBytes(100_000);
        await write(from, name, bytes);
        tell(`a change of ${name}: ${(await arrives(to, name, bytes)).toFixed(0)} ms`);
      }
    };

    await begin("gives wrong chunks");
    await named(/arrived damaged/);
    await othersGoOn("wrong chunks");

    await begin("stops in mid-transfer");
    await until("it stops", () => hostile.node.stdout.includes("stopped"), WAIT_MS);
    await othersGoOn("a transfer that stands");

    // Its chunks are right now, so all that was held up arrives.
    await begin("claims the year 3000");
    for (const [name, bytes] of contents) await arrives(alpha, name, bytes);
    assert.match(await alpha.run("ls", "-l", "/data"), /3000.* claims/);
    await write(alpha, "claims the year 3000", new Uint8Array());
    await othersGoOn("the year 3000");
    assert.equal(await beta.run("cat", "/data/claims the year 3000"), "");

    await begin("makes thousands of authors");
    await named(/authors/);
    await othersGoOn("thousands of authors");
    await alpha.stop();
    await alpha.run("volume", "verify", "data");
    using index = new DatabaseSync(`${alpha.home}/volumes/data/index.sqlite`, { readOnly: true });
    const authors = index.prepare("SELECT author FROM author").all().length;
    assert.ok(authors < 100, `alpha took ${authors} authors`);
  },
}, {
  name: "hostile: a member signs two different records with one number, one for each of two others",
  async run({ tell }) {
    await using lab = await Lab.meshed(["alpha", "beta", "hostile"]);
    const [alpha, beta, hostile] = lab.nodes;
    const volume = `${hostile.home}/volumes/data`;
    await write(hostile, "before", Uint8Array.of(0));
    await allEqual(lab.nodes, WAIT_MS, (tree) => tree.length === 1);
    await Promise.all(lab.nodes.map((node) => node.stop()));
    await run("cp", "-a", volume, `${hostile.home}.kept`);
    for (const told of [alpha, beta]) {
      // In place, so that the volume does not notice that it has gone back.
      await run("cp", "-aT", `${hostile.home}.kept`, volume);
      await Promise.all([told.start(), hostile.start()]);
      await write(hostile, `for ${told.name}`, Uint8Array.of(1));
      await arrives(told, `for ${told.name}`, Uint8Array.of(1));
      await write(told, `after it on ${told.name}`, Uint8Array.of(2));
      await Promise.all([told.stop(), hostile.stop()]);
      await run("sh", "-ec", DROP_NEW_FILES, "sh", volume, `${hostile.home}.kept`);
    }
    const [ofAlpha, ofBeta] = [alpha, beta].map(journalOf);
    assert.ok(
      [...ofAlpha].some(([record, hash]) => (ofBeta.get(record) ?? hash) !== hash),
      "alpha and beta have different records of one author and number",
    );
    await Promise.all([alpha.start(), beta.start()]);
    const { ms } = await allEqual([alpha, beta], WAIT_MS, (tree) => tree.length === 5);
    tell(`both have all five files after ${ms.toFixed(0)} ms`);
  },
}];

/** The hashes of a stopped node's records, by author and number. */
function journalOf({ home }: LabNode): Map<string, string> {
  using index = new DatabaseSync(`${home}/volumes/data/index.sqlite`, { readOnly: true });
  const rows = index.prepare("SELECT hex(author) || ' ' || number AS record, hex(hash) AS hash FROM journal");
  return new Map(rows.all().map(({ record, hash }) => [`${record}`, `${hash}`]));
}
