import type { RequestContext } from "../../9p/mod.ts";
import type { VolumeHost } from "../../mesh/replication/shares/mod.ts";
import {
  type Config,
  type Configuration,
  mountedIn,
  subscriptionSetIn,
  undeclaredIn,
  unmountedIn,
  unsubscribedIn,
  withoutExportsOfVolume,
} from "../../node/config/mod.ts";
import { checkVolumeName, keyFileOf, volumeFolder } from "../../node/home/mod.ts";
import type { NodePolicies } from "../../node/policies/node_policies.ts";
import type { Volumes } from "../volumes/volumes.ts";
import { checkNewcomer, shareCheck } from "../../node/policies/replicas_beside.ts";

/** The part of the service `volumes` that the mesh uses. */
export interface MountedVolumes extends Pick<VolumeHost, "placesOf" | "drop"> {
  readonly volumes: Volumes;
  mount(name: string, at: string): Promise<void>;
  showPast(name: string): Promise<void>;
  makeRoom(name: string, to: string | undefined, by: RequestContext): Promise<string[]>;
}

/** The default mount point of the volume `data`, which needs no line in lux9.yaml. */
const DATA = "/data";

/** The node's volumes, mounts and policies, as the mesh uses them. */
export function volumeHost(
  node: {
    home: string;
    call: RequestContext;
    policies: NodePolicies;
    config: Config;
    configuration: Configuration;
  },
  service: MountedVolumes,
): VolumeHost {
  const { home, call, policies } = node;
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
      const isMounted = () => service.placesOf(name).length > 0;
      const declared = node.config.subscriptions?.find(({ volume, as = volume }) => as === name)?.at;
      const isUsual = name !== "data" && at === `/vol/${name}`;
      if (!isMounted() && declared === undefined && at !== undefined && at !== DATA && !isUsual) {
        // The line in lux9.yaml keeps the mount point across restarts.
        await node.configuration.edit(`subscribe ${name}`, (text) => mountedIn(text, name, at));
      }
      if (!isMounted()) await service.mount(name, declared ?? at ?? `/vol/${name}`);
      await service.showPast(name);
    },
    async drop(name, by) {
      await service.drop(name, by);
      await node.configuration.edit(`unsubscribe --drop ${name}`, (text) => {
        const unexported = withoutExportsOfVolume(node.configuration.parse(text), name, node.home);
        const unmounted = unmountedIn(unexported, name) ?? unexported;
        return undeclaredIn(unmounted, name) ?? unmounted;
      });
    },
    async redeclare(volume, settings) {
      const declared = node.config.subscriptions?.find((one) => one.volume === volume);
      if (declared === undefined) return;
      if (settings !== undefined) {
        await node.configuration.edit(
          `${Object.keys(settings).join(" ")} ${volume}`,
          (text) => subscriptionSetIn(text, volume, settings),
        );
        return undefined;
      }
      const { as: name = volume, at = DATA } = declared;
      // A copy that stays keeps its mount point.
      const staysAt = at !== DATA && service.placesOf(name).includes(at);
      await node.configuration.edit(`unsubscribe ${volume}`, (text) => {
        const without = unsubscribedIn(text, volume) ?? text;
        return staysAt && mountedIn(without, name, at) || without;
      });
    },
    maySync: (node, name) => policies.maySync(node, name),
    holderOf: (written) => policies.holderOf(written),
    checkNewcomer: (role, accesses) => checkNewcomer(policies, role, accesses),
    shareCheck: () => shareCheck(policies),
    setMesh: (facts) => policies.setMesh(facts),
  };
}
