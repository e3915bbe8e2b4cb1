import assert from "node:assert/strict";
import { inFolder } from "../../../../tests/support/lux9_command.ts";
import { linkedDirectory, otherShares } from "./linked_directory.ts";

Deno.test("a symlink is followed up to a network share, which is not asked", () =>
  inFolder(async (scratch) => {
    const top = await Deno.realPath(scratch);
    await Deno.mkdir(`${top}/home`);
    await Deno.symlink("../nas", `${top}/home/share`);
    const mounts = [["/", "ext4"], [top, "fuse.sshfs"], [`${top}/nas`, "nfs4"], [`${top}/usb`, "fuseblk"]]
      .map(([path, type]) => ({ path, type, id: "", device: "", source: "" }));
    const shares = otherShares(mounts, `${top}/home`);
    assert.deepEqual([...shares], [`${top}/nas`]);
    // Neither directory exists, so a look at one would find nothing.
    assert.equal(linkedDirectory(`${top}/home`, "share/photos", shares), `${top}/nas/photos`);
    assert.equal(linkedDirectory(`${top}/home`, "../usb/photos", shares), undefined);
  }));
