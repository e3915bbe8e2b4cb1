/** Test helpers: the restore points of a `World`, read with the paper key alone. */
import { isFolder, unpackEntry } from "../../archive/entry.ts";
import type { World } from "../../exchange/testing/vaults.ts";
import type { Point } from "../../head/mod.ts";
import { contentsOf } from "../file_contents.ts";
import { RestorePoints } from "../restore_points.ts";

export function reading<T>(
  world: World,
  act: (points: RestorePoints, all: Point[]) => Promise<T>,
): Promise<T> {
  return world.locked("read", async (store) => {
    await using points =
      (await RestorePoints.open(store, world.paperKey, () => Deno.makeTempDir({ dir: world.root })))!;
    return await act(points, await points.list());
  });
}

/** The contents of a point's files, by their paths. */
export async function filesOf(
  points: RestorePoints,
  point: Point,
  top = "",
): Promise<Map<string, Uint8Array>> {
  const files = new Map<string, Uint8Array>();
  for (const [path, packed] of await points.entries(point, [top])) {
    const entry = unpackEntry(packed);
    if (isFolder(entry)) continue;
    const source = contentsOf(points, entry);
    const bytes = new Uint8Array(entry.size);
    for (let done = 0; done < bytes.length;) done += (await source.read(bytes.subarray(done)))!;
    files.set(path, bytes);
  }
  return files;
}

/** A file's text in each point, with the point's kind. */
export function textsOf(world: World, path: string): Promise<(string | undefined)[]> {
  return reading(world, (points, all) =>
    Array.fromAsync(all, async (point) => {
      const bytes = (await filesOf(points, point, path)).get(path);
      const kind = point.isForeign ? "untrusted: " : point.snapshot ? `${point.snapshot.name}: ` : "";
      return bytes && kind + new TextDecoder().decode(bytes);
    }));
}
