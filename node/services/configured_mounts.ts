import { resolve } from "node:path";
import { errnoOf, NineError, reasonOf } from "../../9p/mod.ts";
import { mem } from "../../servers/mem/mod.ts";
import type { MountConfig } from "../config/mod.ts";
import { folderOrigin } from "../policies/origins.ts";
import { withUserFolder } from "../users/mod.ts";
import type { Server, Service, ServiceContext } from "./service.ts";
import type { VolumeService } from "./volumes.ts";

/** What `lux9.yaml` lists under `mounts`. */
export function configuredMounts(
  { home, config, namespace, owned, call, servers }: ServiceContext,
  stored: VolumeService,
): Service {
  async function mount(mount: MountConfig): Promise<void> {
    const { at, order } = mount;
    const more = mount.create === undefined ? { order } : { order, create: mount.create };
    if ("bind" in mount) return await namespace.bind(mount.bind, at, call, { ...more, label: mount.bind });
    if ("volume" in mount) return await stored.mount(mount.volume, at, more);
    if ("host" in mount) {
      const folder = resolve(home, withUserFolder(mount.host));
      const server = servers.host(folder);
      const options = { ...more, label: folder, isExportable: true, origin: folderOrigin(folder) };
      return await namespace.mount(server, at, call, { ...options, watch: server.watch });
    }
    if ("mem" in mount) {
      const server = mem({ ...owned, ...mount.mem }) as Server;
      return await namespace.mount(server, at, call, {
        ...more,
        label: "mem",
        isExportable: true,
        isExclusive: true,
      });
    }
    const server = await servers.remote(withUserFolder(mount.import), mount.aname);
    await namespace.mount(server, at, call, { ...more, label: mount.import });
  }

  return {
    async start() {
      for (const one of config.mounts) {
        try {
          await mount(one);
        } catch (thrown) {
          throw new NineError(errnoOf(thrown), `${one.place}: the mount at ${one.at}: ${reasonOf(thrown)}`);
        }
      }
    },
  };
}
