import assert from "node:assert/strict";
import { checkOtherDisk } from "./vault_disk.ts";

Deno.test("a vault on the disk of its files is refused only where other disks are mounted", async () => {
  const check = (vault: string, folder: string) => checkOtherDisk(vault, [folder]);
  for (const place of ["/media", "/run/media", "/mnt"]) {
    await assert.rejects(check(`${place}/no-disk`, `${place}/no-docs`), /same disk.*--same-disk/);
    await check(`${place}/no-disk`, "/proc/no-docs");
  }
  await check("/no-backup", "/no-docs");
});
