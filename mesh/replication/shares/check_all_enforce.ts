import { NineError } from "../../../os/mod.ts";
import type { Key } from "../../membership/mod.ts";
import type { RunningMesh } from "../../runtime/mod.ts";

/**
 * Throws EPERM unless all members that may hold a copy are known to enforce a required level: one that does not would pass
 * the volume on to anybody. A node of an earlier release that joins later cannot attest, so it gets no copy.
 */
export function checkAllEnforce(mesh: RunningMesh, allowed: readonly Key[] | undefined): void {
  const doubtful = mesh.kept.members.flatMap(({ key, name, role }) => {
    if (key === mesh.kept.key || role === "relay" || allowed?.includes(key) === false) return [];
    const about = mesh.about(key);
    if (about === undefined) return [`${name} is away, so its version is not known`];
    return about.abilities?.includes("attest") ? [] : [`${name} runs a version that ignores requirements`];
  });
  if (doubtful.length === 0) return;
  throw new NineError(
    "EPERM",
    `A level cannot be required yet: ${
      doubtful.slice(0, 5).join("; ")
    }. Start and upgrade such nodes, or leave them out by --with`,
  );
}
