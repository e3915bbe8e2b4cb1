import assert from "node:assert/strict";
import { NineError } from "../../../os/mod.ts";
import { noise } from "../../../tests/support/noise.ts";
import { backupNode } from "../../jobs/vaults/testing/backup_node.ts";
import { FolderStore } from "../store/mod.ts";
import { ObjectLocks } from "./object_locks.ts";

Deno.test("a vault that refuses a read fails the check until it gives the object, and an unplugged one does not", async () => {
  await using node = await backupNode();
  await node.client.writeFile("/data/film", noise(500_000, 1));
  await node.add("data");
  const { get } = FolderStore.prototype;
  using _undo = { [Symbol.dispose]: () => void (FolderStore.prototype.get = get) };
  let error: NineError | undefined;
  FolderStore.prototype.get = async function (name) {
    const bytes = await get.call(this, name);
    if (error && bytes?.length > 400_000) throw error;
    return bytes;
  };
  const read = () => node.read(`/restore-points/${node.usb.slice(1).replaceAll("/", "-")}/data/latest/film`);

  for (const errno of ["ENOENT", "EIO"]) {
    error = new NineError(errno, "The disk was pulled out");
    await assert.rejects(read());
    assert.equal(await node.alarms(), "");
  }

  error = new NineError("EACCES", "It is archived");
  await assert.rejects(read());
  assert.match(await node.alarms(), /a restore would fail. It is archived/);
  const [file] = Deno.readDirSync(`${node.home}/vaults/links`);
  assert.match(Deno.readTextFileSync(`${node.home}/vaults/links/${file.name}/link.json`), /It is archived/);

  error = undefined;
  assert.equal(await node.alarms(), "");
});

Deno.test("an Object Lock that has run out is a risk while the bucket is away, if the user wants it renewed", () => {
  function risksOf(file: object) {
    const locks = new ObjectLocks({}, { file }, new AbortController().signal);
    return locks.addTo({ volume: "data", vault: "s3://backups", state: "away", hasChanges: false }).risks;
  }
  assert.match(risksOf({ renewsLocks: true, lockedUntilMs: 86_400_000 })[0].text, /ran out on 1970-01-02/);
  assert.equal(risksOf({ renewsLocks: true, lockedUntilMs: Date.now() + 86_400_000 }), undefined);
  assert.equal(risksOf({ renewsLocks: false, lockedUntilMs: 86_400_000 }), undefined);
});
