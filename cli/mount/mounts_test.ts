import assert from "node:assert/strict";
import { mountedAt, realFolder } from "../../servers/host/mounts/mount_table.ts";

Deno.test("realFolder: symlinks in the path and at its end, and paths that lead nowhere", async () => {
  const folder = await Deno.realPath(await Deno.makeTempDir());
  try {
    await Deno.mkdir(`${folder}/real/inner`, { recursive: true });
    await Deno.symlink("real", `${folder}/above`);
    await Deno.symlink("real/inner", `${folder}/link`);
    assert.equal(realFolder(`${folder}/above/inner/`), `${folder}/real/inner`);
    assert.equal(realFolder(`${folder}/link`), `${folder}/real/inner`);
    assert.equal(realFolder(`${folder}/none`), `${folder}/none`);
    assert.equal(realFolder(`${folder}/none/below`), `${folder}/none/below`);
    await Deno.symlink("/proc", `${folder}/proc`);
    assert.equal(realFolder(`${folder}/proc`), "/proc");
    assert.equal(mountedAt(realFolder(`${folder}/proc`))?.type, "proc");
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});
