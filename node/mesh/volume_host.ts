import type { Call } from "../../9p/mod.ts";
import type { VolumeHost } from "../../mesh/volumes/mod.ts";
import { changeConfig, mountedIn, unmountedIn } from "../config/mod.ts";
import { checkVolumeName, keyFileOf, volumeFolder } from "../home/mod.ts";
import type { NodePolicies } from "../policies/node_policies.ts";
import type { Volumes } from "../volumes/volumes.ts";

/** The part of the service `volumes` that the mesh uses. */
export interface MountedVolumes extends Pick<VolumeHost, "placesOf" | "drop"> {
  readonly volumes: Volumes;
  mount(name: string, at: string): Promise<void>;
  showPast(name: string): Promise<void>;
  makeRoom(name: string, to: string | undefined, by: Call): Promise<string[]>;
}

/** The default mount point of the volume `data`, which needs no line in lux9.yaml. */
const DATA = "/data";

/** The node's volumes, mounts and policies, as the mesh uses them. */
export function volumeHost(
  { home, call, policies }: { home: string; call: Call; policies: NodePolicies },
  service: MountedVolumes,
): VolumeHost {
  const { volumes } = service;
  return {
    keyFile: keyFileOf(home),
    folderOf: (name) => volumeFolder(home, name),
    checkName: checkVolumeName,
    has: (name) => volumes.names().includes(name),
    async store(name) {
      // A first copy that has just arrived is not served yet.
      if (volumes.names().includes(name)) await volumes.server(name);
      return await volumes.store(name);
    },
    hasLocalFiles: (name) => volumes.hasLocalFiles(name),
    placesOf: (name) => service.placesOf(name),
    makeRoom: (name, to, by = call) => service.makeRoom(name, to, by),
    async mount(name, at) {
      if (service.placesOf(name).length === 0) {
        // The line in lux9.yaml keeps the mount point across restarts.
        if (at !== undefined && at !== DATA) changeConfig(home, (text) => mountedIn(text, name, at));
        await service.mount(name, at ?? `/vol/${name}`);
      }
      await service.showPast(name);
    },
    async drop(name, by) {
      await service.drop(name, by);
      changeConfig(home, (text) => unmountedIn(text, name));
    },
    maySync: (node, name) => policies.maySync(node, name),
    setMesh: (facts) => policies.setMesh(facts),
  };
}
