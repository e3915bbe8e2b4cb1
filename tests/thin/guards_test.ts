/** Thin copies, cache limits and the guard for the last copy. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { mustRun } from "../interop/command.ts";
import { Lab, type LabNode } from "../mesh/lab.ts";
import { networkMissing } from "../mesh/network.ts";
import { slow } from "../support/form.ts";
import { inFolder, lux9, ok } from "../support/lux9_command.ts";
import { TestNode } from "../support/node.ts";
import { until } from "../support/slowness.ts";

const PHOTO_BYTES = 3_000_000;
const missing = await networkMissing();

function fill(folder: string): string {
  Deno.mkdirSync(folder, { recursive: true });
  for (let i = 0; i < 4; i++) Deno.writeFileSync(`${folder}/${i}.jpg`, randomBytes(PHOTO_BYTES));
  Deno.writeFileSync(`${folder}/small.jpg`, randomBytes(500_000));
  return folder;
}

Deno.test("a thin folder replaces a cache limit, and its vault can be removed with a warning", () =>
  inFolder(async (top) => {
    await using node = await TestNode.start({ data: "volume" });
    const attempt = (...words: string[]) => lux9(...words, "--home", node.home);
    const run = (...words: string[]) => ok(...words, "--home", node.home);
    const photos = fill(`${top}/photos`);
    await run("folder", "add", photos, "/data");
    await run("vault", "add", "data", `${top}/usb`);
    fill(photos);
    await run("vault", "sync");
    await run("volume", "cache", "data", "4MiB");
    assert.match((await attempt("folder", "add", photos, "--thin")).err, /cache limit of data has ended/);
    await run("vault", "sync");
    const { cache, contents, folderBytes } = JSON.parse(await run("volume", "info", "data", "--json"));
    assert.deepEqual([cache, contents, folderBytes], [undefined, "whole", 4 * PHOTO_BYTES]);
    assert.doesNotMatch((await attempt("status", "--short")).out, /not backed up|on demand/);
    const { code, err } = await attempt("vault", "rm", "data", `${top}/usb`);
    assert.match(err, /only copy of earlier versions.*is thin/);
    assert.equal(code, 0);
  }));

slow.test({
  name: `a thin copy in a mesh${missing ? ` (${missing})` : ""}`,
  ignore: missing !== undefined,
  async fn(t) {
    await using lab = await Lab.meshed(["alpha", "beta"]);
    const [alpha, beta] = lab.nodes;
    const first = fill(`${lab.network.folder}/first`);
    const second = `${lab.network.folder}/second`;
    const hereOf = async (node: LabNode) => (await node.status()).volumes[0].here!;
    const bothComplete = () =>
      until("both have all files", async () => {
        const { isEqual, complete } = await hereOf(alpha);
        return isEqual === true && complete?.length === 2;
      }, 30_000);
    const { name, at: [place] } = await hereOf(beta);
    await alpha.run("folder", "add", first, "/data");
    await beta.run("folder", "add", second, place);
    await bothComplete();

    await t.step("a copy that a cache evicts to stays ordinary, also while that node is away", async () => {
      await beta.run("volume", "cache", name, "4MiB", "--yes");
      await beta.stop();
      assert.match(
        (await alpha.try("folder", "add", first, "--thin")).err,
        /^lux9: The cache limit on beta needs/,
      );
      await beta.start();
      await lab.allMeet();
    });

    await t.step("a thin copy counts as complete, but no cache evicts to it", async () => {
      await beta.run("folder", "add", second, "--thin");
      await bothComplete();
      assert.match(await alpha.run("mesh", "status"), /equal, thin on beta/);
      assert.match((await alpha.try("status", "--short")).out, /is in sync, in a thin folder/);
      assert.doesNotMatch((await alpha.try("advise")).out, /only one copy/);
      assert.match(
        (await alpha.try("volume", "cache", "data", "4MiB", "--yes")).err,
        /A thin copy does not count/,
      );
    });

    await t.step("history that is lost everywhere blocks nothing", async () => {
      await alpha.run("folder", "add", first, "--thin");
      await beta.run("folder", "pause", second);
      for (let i = 0; i < 2; i++) await alpha.try("folder", "scan", fill(first));
      await beta.run("folder", "resume", second);
      await bothComplete();
      await mustRun("diff", ["-r", first, second]);
      assert.match((await alpha.try("status", "--short")).out, /All is in sync/);
    });

    await t.step("a thin copy holds the files only while its folder is there", async () => {
      Deno.renameSync(first, `${first}.away`);
      const refused = await beta.try("unsubscribe", "data", "--drop");
      assert.match(refused.err, /beta may have the only copy of contents[^]*pass --yes/);
      assert.match((await beta.try("advise")).out, /only one copy/);
      Deno.renameSync(`${first}.away`, first);
      await alpha.run("folder", "scan", first);
      const { code, err } = await beta.try("unsubscribe", "data", "--drop");
      assert.match(err, /only copy of earlier versions.*thin on alpha/);
      assert.equal(code, 0, err);
      await mustRun("diff", ["-r", first, second]);
    });
  },
});
