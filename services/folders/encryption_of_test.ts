import assert from "node:assert/strict";
import { mkdirSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { encryptionOf } from "./encryption_of.ts";

Deno.test("encryptionOf follows stacked devices, and calls plain only what it can see through", () => {
  using stack = new DisposableStack();
  const sys = stack.adopt(realpathSync(Deno.makeTempDirSync()), (path) => rmSync(path, { recursive: true }));
  for (const dir of ["dev/block", "class/block", "sda/sda1", "loop0"]) {
    mkdirSync(`${sys}/${dir}`, { recursive: true });
  }
  writeFileSync(`${sys}/sda/sda1/partition`, "1");
  const mapped = {
    luks: ["CRYPT-LUKS2-1", "sda/sda1"],
    lvmOnLuks: ["LVM-1", "luks"],
    lvm: ["LVM-2", "sda/sda1"],
    mixed: ["LVM-3", "luks", "sda/sda1"],
    verity: ["CRYPT-VERITY-1", "sda/sda1"],
    unnamed: ["", "sda/sda1"],
  };
  for (const [name, [id, ...lower]] of Object.entries(mapped)) {
    for (const dir of ["dm", "slaves"]) mkdirSync(`${sys}/${name}/${dir}`, { recursive: true });
    writeFileSync(`${sys}/${name}/dm/uuid`, `${id}\n`);
    for (const [i, target] of lower.entries()) symlinkSync(`${sys}/${target}`, `${sys}/${name}/slaves/${i}`);
  }
  for (const target of [...Object.keys(mapped), "sda/sda1", "loop0"]) {
    symlinkSync(`${sys}/${target}`, `${sys}/dev/block/${target.replace("sda/", "")}`);
  }
  symlinkSync(`${sys}/luks`, `${sys}/class/block/null`);
  const of = (device: string, type = "xfs", source = "none"): string =>
    encryptionOf(`${sys}/new/folder`, [{ id: "1", path: "/", device, type, source }], sys);

  const encrypted = [
    of("luks"),
    of("lvmOnLuks"),
    of("0:1", "btrfs", "/dev/null"),
    of("0:1", "fuse.gocryptfs"),
    of("0:1", "ecryptfs"),
  ];
  assert.deepEqual(new Set(encrypted), new Set(["encrypted"]));
  assert.deepEqual([of("sda1"), of("lvm")], ["plain", "plain"]);
  const unknown = [
    of("mixed"),
    of("verity"),
    of("unnamed"),
    of("loop0"),
    of("sda1", "bcachefs"),
    of("0:1", "zfs"),
    of("0:1", "overlay"),
    of("0:1"),
  ];
  assert.deepEqual(new Set(unknown), new Set(["unknown"]));
});
