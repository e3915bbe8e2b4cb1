/** What the status says about a vault that lacks contents. */
import assert from "node:assert/strict";
import { readBackup } from "../../../services/vaults/backup_file.ts";
import { IS_SHORT } from "../../support/form.ts";
import { inFolder } from "../../support/lux9_command.ts";
import { startNode } from "../vault_node.ts";
import { shellIn } from "./files.ts";

Deno.test("a vault that lacks contents", (t) =>
  inFolder(async (top) => {
    const sh = shellIn(top);
    await using node = await startNode();
    const { on, key, home } = node;
    const usb = `${top}/disk/vault`;
    const scan = () => on("folder", "scan", `${top}/photos`);
    const newPhoto = (name: string) => sh(`head -c 1200000 /dev/urandom >photos/${name}`);
    sh("mkdir photos disk");
    newPhoto("stored");
    await on("vault", "add", `${top}/photos`, usb, "--thin", ...key);

    await t.step("is no failure if it has all current files, whichever the thin folder has", async () => {
      sh("mv disk away");
      newPhoto("draft");
      await scan();
      await on("snapshot", "create", "photos", "monday");
      newPhoto("draft");
      sh("echo stored >photos/.lux9ignore");
      await scan();
      newPhoto("stored");
      await scan();
      sh("mv away disk");
      assert.match(await on("vault", "sync"), /is up to date/);
      assert.match(await on("vault", "check", usb, ...key), /can be restored/);
    });

    await t.step("a snapshot that has lost the overwritten files is marked", async () => {
      await on("rm", "/vol/photos/stored");
      await on("snapshot", "create", "photos", "tuesday");
      assert.match(await on("snapshot", "ls", "photos"), /^monday .* incomplete\ntuesday +\S+ +\S+\n$/);
      const [monday] = JSON.parse(await on("snapshot", "ls", "photos", "--json"));
      assert.deepEqual(monday.lacking, { files: 2, paths: ["/draft", "/stored"] });
    });

    if (IS_SHORT) return;

    await t.step("fails for a current file, which the node remembers for its next start", async () => {
      sh("mv disk away");
      newPhoto("lost");
      await scan();
      sh("echo lost >>photos/.lux9ignore");
      await scan();
      sh("rm photos/lost; mv away disk");
      await node.fails(/lacks files/, "vault", "sync");
      const [link] = Deno.readDirSync(`${home}/vaults/links`);
      const { lacking } = await readBackup(`${home}/vaults/links/${link.name}`);
      assert.equal(lacking?.isOnlyHistory, false);
    });
  }));
