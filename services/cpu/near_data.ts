import { type Export, NineError } from "../../9p/mod.ts";
import { accessTo, type Member } from "../../mesh/membership/mod.ts";
import { isWithin, joinPath } from "../../os/mod.ts";
import { type CpuHost, type Served, servedFromTree } from "./cpu_host.ts";

/**
 * Data of this node for a caller's job. `--cpu` opens no file by itself: the job gets the rights that the caller has anyway, to a
 * shared volume or by an export.
 */
export async function nearData(
  host: CpuHost,
  caller: Member,
  path: string,
  volume?: string,
): Promise<Served> {
  // Grants would let the job reach /net and /cpu.
  const exported = () => host.exportsTo(caller.name).filter(({ isGrant }) => !isGrant);
  if (volume === undefined) return await servedFromTree(host, caller.name, path, exported);

  const { kept, settings } = host.mesh()!;
  const { id } =
    kept.membership.volumes.values().find((one) => one.volume === volume && one.id in settings.copies) ?? {};
  const name = id && settings.copies[id]?.name;
  const [at] = name ? host.placesOf(name) : [];
  if (!id || !name || at === undefined) {
    throw new NineError("ENOENT", "This node has no replica of the volume");
  }
  const root = joinPath(at, path);

  // Local folders, and other mounts inside the volume, are shared with nobody.
  const hasPrivateFiles = await host.hasLocalFiles(name) ||
    host.node.namespace.mounts().some((mount) =>
      isWithin(mount.path, at) && (mount.path !== at || mount.members.length > 1)
    );
  if (hasPrivateFiles && !exported().some((one) => isWithin(root, one.path))) {
    throw new NineError(
      "EACCES",
      `${at} has files here that are not shared: lux9 mesh allow ${caller.name} ${at} lets that node and its jobs read them`,
    );
  }
  const maySync = !hasPrivateFiles && host.node.policies.maySync(caller.name, name);
  const shared = (): Export[] => {
    const { volumes, members } = kept.membership;
    const share = volumes.get(id);
    const member = members.get(caller.key);
    const access = maySync && share && member && host.isAttested(id, caller.key) && accessTo(share, member);
    return access ? [{ path: root, write: access === "write", compute: false }] : [];
  };
  return await servedFromTree(host, caller.name, root, () => [...shared(), ...exported()]);
}
