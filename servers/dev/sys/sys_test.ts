import assert from "node:assert/strict";
import { localMounts } from "./disks.ts";

Deno.test("localMounts has each disk once, and nothing whose statfs could hang", () => {
  const mountinfo = `1 0 8:1 / / rw shared:1 - ext4 /dev/sda1 rw
2 1 0:5 / /proc rw - proc proc rw
3 1 8:1 /home /srv rw - ext4 /dev/sda1 rw
4 1 8:17 / /media/my\\040card rw shared:2 master:1 - vfat /dev/sdb1 rw
5 1 0:40 / /mnt/nfs rw - nfs4 server:/export rw
6 1 0:41 / /mnt/tree rw - fuse.lux9 /dev/fuse rw
7 1 8:33 / /mnt/covered rw - ext4 /dev/sdc1 rw
8 7 0:42 / /mnt/covered rw - nfs4 server:/other rw
`;
  assert.deepEqual(localMounts(mountinfo), [
    { at: "/", source: "/dev/sda1", type: "ext4" },
    { at: "/media/my card", source: "/dev/sdb1", type: "vfat" },
  ]);
});
