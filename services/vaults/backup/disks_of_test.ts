import assert from "node:assert/strict";
import { mkdirSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { disksOf } from "./disks_of.ts";

Deno.test("disksOf finds the disk below a partition, a logical volume and Btrfs", () => {
  using stack = new DisposableStack();
  const sys = stack.adopt(realpathSync(Deno.makeTempDirSync()), (path) => rmSync(path, { recursive: true }));
  for (const dir of ["dev/block", "class/block", "sda/sda1", "sda/sda2", "sdb", "dm-0/slaves"]) {
    mkdirSync(`${sys}/${dir}`, { recursive: true });
  }
  for (const name of ["sda1", "sda2"]) writeFileSync(`${sys}/sda/${name}/partition`, "1");
  const links = {
    "dev/block/8:1": "sda/sda1",
    "dev/block/8:16": "sdb",
    "dev/block/253:0": "dm-0",
    "dm-0/slaves/sda2": "sda/sda2",
    "class/block/null": "sda/sda2",
  };
  for (const [link, target] of Object.entries(links)) symlinkSync(`${sys}/${target}`, `${sys}/${link}`);
  const disks = (device: string, type = "ext4", source = "none") =>
    disksOf({ id: "1", path: "/", device, type, source }, sys);

  assert.deepEqual(disks("8:1"), [`${sys}/sda`]);
  assert.deepEqual(disks("253:0"), [`${sys}/sda`]);
  assert.deepEqual(disks("0:30", "btrfs", "/dev/null"), [`${sys}/sda`]);
  assert.deepEqual(disks("8:16"), [`${sys}/sdb`]);
  assert.deepEqual(disks("0:31", "zfs", "tank/home"), disks("0:32", "zfs", "tank/backup"));
  assert.notDeepEqual(disks("0:33", "tmpfs"), disks("0:34", "tmpfs"));
});
