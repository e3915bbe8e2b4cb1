/** The lines of `/mesh/ctl` that edit a member's rights in lux9.yaml, under whichever name they are written there. */
import { NineError } from "../../9p/mod.ts";
import type { ControlLine } from "../../mesh/control/mod.ts";
import { refuseReader } from "../../mesh/membership/mod.ts";
import type { RunningMesh } from "../../mesh/runtime/mod.ts";
import type { ServiceContext } from "../../node/service/declaration.ts";
import type { AttestedMembers } from "./attest/mod.ts";
import type { BoundNames } from "./bound_names.ts";
import { allowedIn, deniedIn, mergedRights } from "./export_edits.ts";
import { runGrantLine } from "./grant_lines.ts";

interface RightsHost {
  readonly context: ServiceContext;
  readonly mesh: RunningMesh;
  readonly boundNames: BoundNames;
  readonly attested: AttestedMembers;
}

/** Runs a line `grant` or `withdraw`. */
export async function changeGrant(
  line: ControlLine,
  { context, mesh, boundNames }: RightsHost,
): Promise<void> {
  const { config: { allow = {} }, configuration } = context;
  const node = line.at(0);
  const names = boundNames.writtenNames(node);
  if (line.verb === "grant" || names.length === 0) boundNames.checkMayGrant(node);
  if (line.verb === "grant" && ["net", "listen", "cpu", "write"].some((right) => line.has(right))) {
    refuseReader(mesh.kept.named(node));
  }
  const written = names.filter((name) => Object.hasOwn(allow, name));
  await runGrantLine(
    line,
    configuration,
    written.length > 0 ? written : names.slice(0, 1),
    allow[written.at(-1) ?? ""],
  );
}

/** Runs a line `allow` or `deny`. */
export async function changeExport(
  line: ControlLine,
  { context, mesh, boundNames, attested }: RightsHost,
): Promise<void> {
  const node = line.at(0);
  const path = line.at(1);
  if (line.verb === "allow") boundNames.checkMayGrant(node);
  const written = boundNames.writtenNames(node);
  if (line.verb === "allow" && mesh.kept.named(node).role === "relay") {
    throw new NineError("EINVAL", `${node} is a relay or a vault, which gets no files: see lux9 mesh role`);
  }
  if (line.verb === "allow" && line.has("write")) refuseReader(mesh.kept.named(node));
  if (!path.startsWith("/")) {
    throw new NineError(
      "EINVAL",
      `${JSON.stringify(path)} is no path of this node's tree: write it as /data`,
    );
  }
  const present = context.config.export?.filter((one) =>
    one.path === path && one.to.some((name) => written.includes(name))
  );
  const before = mergedRights(present ?? []);
  const outcome = await context.configuration.edit(
    `mesh ${line.verb} ${node} ${path}`,
    (text) =>
      line.verb === "deny"
        ? deniedIn(text, written, path)
        : allowedIn(deniedIn(text, written.slice(1), path) ?? text, node, path, {
          write: line.setting("write") ?? before.write,
          compute: line.setting("compute") ?? before.compute,
          require: line.levelAfter(before.require),
        }),
  );
  // So that the export is in force when the command returns, or `/mesh/status` says why not.
  if (line.level) await attested.pending(mesh.kept.named(node).key);
  if (outcome === undefined && line.verb === "deny") {
    throw new NineError(
      "ENOENT",
      `${node} has no entry for ${path}, so nothing changed: lux9 mesh allowed lists the entries`,
    );
  }
}
