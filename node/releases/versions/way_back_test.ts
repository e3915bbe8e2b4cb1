import assert from "node:assert/strict";
import { writeRelease } from "../client/testing/releases.ts";
import { PREVIOUS_VERSION } from "../../../lib/previous_release.ts";
import { VersionsFolder } from "./versions_folder.ts";
import { recordWayBack, wayBack } from "./way_back.ts";

/** A home that has been updated from `version`, which is still there. */
function updatedFrom(stack: DisposableStack, version: string) {
  const home = stack.adopt(Deno.makeTempDirSync(), (path) => Deno.removeSync(path, { recursive: true }));
  const versions = new VersionsFolder(home);
  const folder = writeRelease(versions.folderOf(version), version);
  const state = { current: { version: "90.0.0", storageFormat: 7 }, previous: { version, storageFormat: 7 } };
  return { home, versions, folder, state };
}

Deno.test("a node goes back to the previous release, and to none before it", async () => {
  using stack = new DisposableStack();
  const recent = updatedFrom(stack, PREVIOUS_VERSION);
  assert.deepEqual(await wayBack(recent.versions, recent.state), { folder: recent.folder });

  const { versions, state } = updatedFrom(stack, "0.6.0");
  const { folder, refusal } = await wayBack(versions, state);
  assert.equal(folder, undefined);
  assert.match(refusal!, /^0\.6\.0 is older than 0\.7\.0.*install/);
  // The installed keeper may have no such rule of its own.
  await recordWayBack(versions, state);
  assert.equal(await versions.outgrownForNewer("0.6.0", "0.6.0"), refusal);
});

Deno.test("a node does not go back to a release that cannot read its vault or its mesh", async () => {
  using stack = new DisposableStack();
  const { home, versions, folder, state } = updatedFrom(stack, PREVIOUS_VERSION);
  const write = (path: string, text: string) => {
    Deno.mkdirSync(path.replace(/[^/]*$/, ""), { recursive: true });
    Deno.writeTextFileSync(path, text);
  };
  const facts = { version: PREVIOUS_VERSION, storageFormat: 7, ruleSet: 2, vaultFormat: 4 };
  write(`${folder}/node/releases/facts.json`, JSON.stringify(facts));
  for (const [format, isRemoved, isRefused] of [[4, false, false], [5, false, true], [5, true, false]]) {
    const link = { volume: "photos", isRemoved, memory: { head: { format } } };
    write(`${home}/vaults/links/usb/link.json`, JSON.stringify(link));
    assert.equal(
      /cannot read the vault of photos/.test(await recordWayBack(versions, state) ?? ""),
      isRefused,
    );
    assert.deepEqual(await versions.withdrawals(), {});
  }
  write(`${home}/mesh/operations`, "lux9 mesh operations 2\n");
  assert.deepEqual(await wayBack(versions, state), { folder });
  write(`${home}/mesh/operations`, "lux9 mesh operations 3\n");
  assert.match((await wayBack(versions, state)).refusal!, /does not know rules that this mesh uses/);
});

Deno.test("a keeper follows a newer node's refusal to go back, for an obstacle that it does not know", async () => {
  using stack = new DisposableStack();
  const { versions, folder, state } = updatedFrom(stack, PREVIOUS_VERSION);
  await versions.saveOutgrown({ [PREVIOUS_VERSION]: "a later obstacle" }, "90.0.0");
  assert.equal((await wayBack(versions, state)).refusal, "a later obstacle");
  assert.equal(await recordWayBack(versions, state), undefined);
  assert.deepEqual(await wayBack(versions, state), { folder });
});
