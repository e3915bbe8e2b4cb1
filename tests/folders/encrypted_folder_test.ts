/** A folder on gocryptfs, and a data directory on a plain disk. */
import assert from "node:assert/strict";
import { tmpdir } from "node:os";
import { findTool } from "../../cli/base/system_tools.ts";
import { order, volumesOf } from "../../faces/client/control/mod.ts";
import { exists } from "../../os/mod.ts";
import { encryptionOf } from "../../services/folders/encryption_of.ts";
import { markRestored } from "../../services/folders/plain_copy.ts";
import { foldersOf, orderFolder } from "../../services/jobs/folders/folder_files.ts";
import { setUpFolder, setUpInOwnVolume } from "../../services/jobs/folders/set_up_folder.ts";
import { scriptedFrontEnd } from "../../services/jobs/testing/scripted_front_end.ts";
import { backUp } from "../../services/jobs/vaults/back_up.ts";
import { mustRun } from "../interop/command.ts";
import { type Ability, skipUnless } from "../support/skip.ts";
import { FolderNode } from "./synced_folder.ts";

const NAME = "the files of an encrypted folder reach a plain data directory only with consent";
const GOCRYPTFS: Ability = {
  reason: "needs root, gocryptfs, and a temporary folder on a plain disk",
  isThere: () =>
    Deno.uid() === 0 && exists("/dev/fuse") && findTool("gocryptfs") !== undefined &&
    encryptionOf(tmpdir()) === "plain",
};

Deno.test({ name: NAME, ignore: !skipUnless(NAME, GOCRYPTFS) }, async () => {
  await using stack = new AsyncDisposableStack();
  const top = stack.adopt(
    Deno.realPathSync(Deno.makeTempDirSync()),
    (path) => Deno.remove(path, { recursive: true }),
  );
  const script = `cd "$1"; mkdir cipher open; echo secret >key
    gocryptfs -q -init -scryptn 10 -passfile key cipher; gocryptfs -q -nosyslog -passfile key cipher open >/dev/null 2>&1
    cd open; mkdir a b c d; echo private >a/file`;
  await mustRun("sh", ["-ec", script, "sh", top]);
  stack.defer(async () => void await mustRun("umount", ["--lazy", `${top}/open`]));
  const { node, scratch } = stack.use(await FolderNode.start());
  const { client } = node;
  const [a, b, c, d] = ["a", "b", "c", "d"].map((name) => `${top}/open/${name}`);
  const inScript = scriptedFrontEnd();
  const refusal = /is encrypted, and the data directory .* is not.*lux9 home encrypt.*--allow-plain-copy/;

  await assert.rejects(setUpFolder(inScript, client, a, { wait: true }), refusal);
  // Its direction can be changed later, when it counts as an existing folder.
  await assert.rejects(setUpFolder(inScript, client, c, { path: "/data/c", receiveOnly: true }), refusal);
  const backup = { what: a, name: `${scratch}/vault`, handOverKey: (key) => key };
  await assert.rejects(backUp(inScript, client, backup, {}), refusal);
  const own = { name: "own", isChosen: true };
  await assert.rejects(setUpInOwnVolume(scriptedFrontEnd(false), client, a, own, {}), /Nothing was changed/);
  await assert.rejects(node.plan(`folders: [{folder: ${a}, path: /data/a}]`), /allowPlainCopy: true/);
  await node.plan(`folders: [{folder: ${a}, path: /data/a, allowPlainCopy: true}]`);
  assert.deepEqual(
    [await foldersOf(client), (await volumesOf(client)).map(({ name }) => name)],
    [[], ["data"]],
  );

  await setUpFolder(inScript, client, a, { wait: true, allowPlainCopy: true });
  assert.equal(await node.read("/data/a/file"), "private\n");
  await setUpInOwnVolume(scriptedFrontEnd(true), client, b, own, {});

  // An existing folder, a restored one, and one that is added again need no consent.
  await setUpFolder(inScript, client, a, { wait: true, sendOnly: true });
  await order(client, ["volume", "create", "back"], "/ctl");
  await markRestored(`${node.home}/volumes/back`);
  await assert.rejects(setUpFolder(inScript, client, d, { wait: true, path: "/vol/back/new" }), refusal);
  await setUpFolder(inScript, client, d, { wait: true, path: "/vol/back" });
  await orderFolder(client, ["rm", a]);
  await setUpFolder(inScript, client, a, { wait: true });

  // A folder that was plain when it was removed has no consent for what its path has now.
  const ways = {
    synced: (folder) => setUpFolder(inScript, client, folder, { wait: true, path: "/data/later" }),
    saved: (what) => backUp(inScript, client, { ...backup, what }, {}),
  };
  for (const [name, add] of Object.entries(ways)) {
    const later = `${top}/${name}`;
    Deno.mkdirSync(later);
    await add(later);
    await orderFolder(client, ["rm", later]);
    await mustRun("mount", ["--bind", c, later]);
    stack.defer(async () => void await mustRun("umount", ["--lazy", later]));
    await assert.rejects(add(later), refusal);
  }
});
