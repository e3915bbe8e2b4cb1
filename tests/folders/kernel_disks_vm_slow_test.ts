/** Plain folders on Linux's own vfat, exfat and NFS, in a guest. */
import assert from "node:assert/strict";
import { which } from "../interop/command.ts";
import { guest, GUEST_PROJECT, guestMissing, guestProject, projectMissing } from "../interop/guest/mod.ts";
import { moduleFiles } from "../interop/guest/module_files.ts";
import { interopTest } from "../interop/interop_test_case.ts";

/** Each after those that it needs. */
const MODULES =
  "loop nls_cp437 nls_ascii nls_utf8 fat vfat exfat sunrpc grace lockd nfs_acl auth_rpcgss nfsd nfs dns_resolver nfsv4";
const CHANGED = "edited:new renamed:old same:old saved:new";
const formatters = ["mkfs.vfat", "mkfs.exfat"].flatMap((name) => which(name) ?? []);

interopTest(
  "saves and deletions last on vfat, exfat and NFS, and another stick is not taken for the first",
  formatters.length < 2
    ? "needs the packages dosfstools and exfatprogs"
    : await guestMissing() ?? projectMissing(),
  async () => {
    const { files, programs } = await guestProject();
    const { output } = await guest({
      mounts: [],
      script: Deno.readTextFileSync(`${import.meta.dirname}/testdata/kernel_disks.sh`),
      environment: { MODULES, PROJECT: GUEST_PROJECT },
      extraFiles: { ...files, ...await moduleFiles(MODULES.split(" ")) },
      extraPrograms: [...programs, ...formatters],
      memoryMiB: 2048,
      timeoutMs: 900_000,
    });
    assert.deepEqual(output.trimEnd().split("\n").filter((line) => !line.startsWith("[")), [
      ...["vfat", "exfat"].flatMap((type) => [
        `${type} changes: synced, ${CHANGED} | ${CHANGED}`,
        `${type} other: missing, private:other same:old saved:other | ${CHANGED}`,
        `${type} back: synced, same:old saved:away | same:old saved:away`,
      ]),
      `nfs changes: synced, ${CHANGED} | ${CHANGED}`,
      `nfs open: incomplete, ${CHANGED} | ${CHANGED.replace("same:old", "same:new")}`,
    ]);
  },
);
