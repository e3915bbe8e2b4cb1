import assert from "node:assert/strict";
import { Disk } from "../../../servers/dev/block/disk.ts";
import { withData } from "../../../servers/dev/with_data.ts";
import { withVolume } from "../../../servers/volume/testing/fixture.ts";
import { served } from "../testing/served.ts";
import { Tree } from "../tree.ts";
import { folders } from "./testing/folders.ts";
import { copyTree } from "./copy.ts";
import { remoteSide } from "./remote_side.ts";

const IMAGE_BYTES = 2 * 1024 * 1024;

function writeImage(path: string): void {
  Deno.writeTextFileSync(path, "boot sector");
  Deno.truncateSync(path, IMAGE_BYTES);
}

Deno.test("a copy onto a device writes the zeros of holes", async () => {
  await using made = await folders();
  writeImage(`${made.folder}/image`);
  Deno.writeTextFileSync(`${made.folder}/card`, "x".repeat(IMAGE_BYTES));
  await using node = await served(withData({}, new Disk(`${made.folder}/card`, true, () => {})));
  await using tree = await Tree.dial(node.address);
  // As through a node, the target is known to be another file, and is written in place.
  const side = { ...remoteSide(tree), identity: () => made.side.identity("/top/card") };
  await copyTree(made.at("/top/image"), { side, path: "/data" }, { preserve: false });
  assert.ok(made.text("card") === made.text("image"));
});

Deno.test("a copy out of a volume keeps holes, also over an older copy", async () => {
  await using made = await folders();
  writeImage(`${made.folder}/image`);
  await withVolume(async (server) => {
    await using node = await served(server);
    await using tree = await Tree.dial(node.address);
    const stored = { side: remoteSide(tree), path: "/image" };
    await copyTree(made.at("/top/image"), stored);
    for (const target of ["new", "existing"]) {
      await copyTree(stored, made.at("/top/copy"));
      assert.ok(made.text("copy") === made.text("image"), target);
      assert.ok(Deno.statSync(`${made.folder}/copy`).blocks! * 512 < IMAGE_BYTES / 2, target);
    }
  });
});
