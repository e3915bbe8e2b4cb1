import type { MeshPart, RunningMesh } from "../../mesh/runtime/mod.ts";

/** Long enough for the members to report a second home that runs with this node's key. */
const WATCH_MS = 15_000;

/**
 * A rolled-back node may sign an operation before its lost ones come back, and then looks like two homes with one key. If no
 * second home shows up, this joins the two branches, which ends that alarm on all nodes.
 */
export function endOwnFork(mesh: RunningMesh, onFailure: (thrown: unknown) => void): MeshPart {
  const { kept } = mesh;
  let timer: ReturnType<typeof setTimeout> | undefined;
  function watch(): void {
    if (kept.self?.isForked) timer ??= setTimeout(decide, WATCH_MS);
  }
  function decide(): void {
    timer = undefined;
    if (mesh.twins.has(kept.key) || mesh.peers.every(({ way }) => way === "away")) return watch();
    try {
      if (kept.self?.isForked) kept.write({ kind: "merge" });
    } catch (thrown) {
      onFailure(thrown);
    }
  }
  return { changed: watch, close: () => clearTimeout(timer) };
}
