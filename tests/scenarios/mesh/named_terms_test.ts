/** A command changes only the terms that it names, and gives a guest no deleted file by surprise. */
import assert from "node:assert/strict";
import { meshStatusOf } from "../../../services/jobs/mesh/order_mesh.ts";
import { foldersOf } from "../../../services/jobs/folders/folder_files.ts";
import { treeOf } from "../../agreed/local_node.ts";
import { IS_SHORT } from "../../support/form.ts";
import { inFolder, lux9, ok } from "../../support/lux9_command.ts";
import { TestNode } from "../../support/node.ts";

const yaml = 'mesh: {listen: ["tcp!127.0.0.1!0"], discover: false}\n';

Deno.test("nobody gets a file whom the user has not named", async (t) => {
  await using alpha = await TestNode.start({ yaml, data: "volume" });
  await using tree = await treeOf(alpha.home);
  const run = (...words: string[]) => ok(...words, "--home", alpha.home);
  const terms = async () => {
    const { with: nodes, isReadOnly, require } = (await meshStatusOf(tree)).volumes[0];
    return [nodes, isReadOnly, require];
  };
  await run("mesh", "init", "lab", "--name", "alpha");

  await t.step("sharing again keeps the other terms, by the command and by /mesh/ctl", async () => {
    await run("share", "data", "--with", "alpha", "--require", "tpm");
    assert.match(
      await run("share", "data", "--read-only"),
      /with alpha \(read-only\), while they attest as tpm/,
    );
    await tree.writeFile("/mesh/ctl", "share data\n");
    assert.deepEqual(await terms(), [["alpha"], true, "tpm"]);
    await run("share", "data", "--with", "all", "--no-read-only", "--no-require");
    assert.deepEqual(await terms(), [undefined, false, undefined]);
  });

  await t.step("allowing again keeps the other rights", async () => {
    const allowed = async () => JSON.parse(await tree.readText("/mesh/allowed.json"))[0].paths;
    await tree.writeFile("/mesh/ctl", "allow alpha /data write require=self-reported\n");
    await run("mesh", "allow", "alpha", "/data", "--compute", "--no-write");
    assert.deepEqual(await allowed(), [{
      path: "/data",
      write: false,
      compute: true,
      require: "self-reported",
    }]);
  });

  if (IS_SHORT) return;

  await t.step(
    "folder add in a script stays private although /data is shared, and keeps its direction",
    () =>
      inFolder(async (top) => {
        await run("folder", "add", `${top}/diary`);
        await run("folder", "add", `${top}/diary`, "--receive-only");
        await run("folder", "add", `${top}/diary`);
        const [{ path, direction }] = await foldersOf(tree);
        assert.deepEqual([path, direction], ["/vol/diary", "receive-only"]);
        assert.equal((await meshStatusOf(tree)).volumes.length, 1);
        await run("folder", "rm", `${top}/diary`);
      }),
  );

  await t.step("invite --only lists deleted and ignored files, until they are removed for good", async () => {
    await tree.writeFile("/data/pay", "boss 99999");
    await tree.writeFile("/data/.env", "KEY=swordfish");
    await run("invite", "--only", "data");
    await tree.writeFile("/data/.lux9ignore", ".env\n");
    await tree.remove("/data/pay");
    const { code, err } = await lux9("invite", "--only", "data", "--home", alpha.home);
    assert.equal(code, 2);
    assert.match(
      err,
      /earlier versions.*deleted: .data.pay.*ignored.*data..env.*volume purge.*--with-history/s,
    );
    await run("invite", "--only", "data", "--with-history");
    await tree.remove("/data/.env");
    for (const name of ["pay", ".env"]) await tree.writeFile("/ctl", `volume purge data /${name}\n`);
    await run("invite", "--only", "data");
  });
});
