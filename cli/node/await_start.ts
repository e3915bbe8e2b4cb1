import { isInMesh, versionsFolder } from "../../node/home/mod.ts";
import { loadMesh } from "../../services/mod.ts";
import { unless } from "../../os/mod.ts";
import { KeeperLink } from "../../node/releases/versions/mod.ts";
import { HELD_FORMAT_VARIABLE } from "../../state/store/mod.ts";
import { VolumeStore } from "../../state/volume/mod.ts";
import { VERSION } from "../version.ts";

/**
 * In a keeper's child: resolves when the home is free. The version before this one may still serve it, so this loads first what a
 * start needs, and clients do not wait for that.
 */
export async function awaitStart(home: string): Promise<KeeperLink> {
  await Promise.all([
    import(import.meta.resolve("../../servers/volume/mod.ts")),
    import(import.meta.resolve("../../services/volumes/annexes/mod.ts")),
    ...isInMesh(home) ? [loadMesh(), import(import.meta.resolve("../../mesh/agreed/mod.ts"))] : [],
  ]);
  if (Deno.env.get(HELD_FORMAT_VARIABLE)) await makeScratchVolume(`${versionsFolder(home)}/scratch`);
  return await KeeperLink.connect(VERSION);
}

/** Compiles the Worker of a version on trial, and shows that its storage works before it gets real data. */
async function makeScratchVolume(folder: string): Promise<void> {
  const remove = () => unless(["ENOENT"], Deno.remove(folder, { recursive: true }));
  await remove();
  try {
    await (await VolumeStore.open(folder, {})).close();
  } finally {
    await remove();
  }
}
