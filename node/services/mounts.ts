import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { errnoOf, NineError, reasonOf } from "../../9p/mod.ts";
import { mem } from "../../servers/mem/mod.ts";
import { type Config, KEYS, type MountConfig } from "../config/mod.ts";
import { folderOrigin } from "../policies/origins.ts";
import { withUserFolder } from "../users/mod.ts";
import { agreed } from "./agreed.ts";
import { declareService, type Server, type TopPath } from "./service.ts";
import { sync } from "./sync.ts";
import { translators } from "./translators.ts";
import { volumes } from "./volumes.ts";

/** What `/data` is unless `lux9.yaml` says so: a volume, or the folder `data` of an older home. */
export type DataPlace = { readonly volume: string } | { readonly folder: string };

const FILES: TopPath = { kind: "stored", openTo: ["peers", "translators"] };

/** `/data`, `/vol`, `/snap`, and what `lux9.yaml` lists under `mounts`. */
export const mounts = declareService({
  name: "mounts",
  // A bind may show their paths, and a mount may replace them.
  needs: { volumes, sync, translators, agreed },
  paths: { data: FILES, vol: FILES, snap: FILES },
  keys: { mounts: KEYS.mounts },
  async start({ home, config, namespace, owned, call, servers }, { volumes: stored }) {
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

    const data = dataPlace(home, config);
    if (data && "folder" in data) {
      await mount({ at: "/data", order: "replace", host: data.folder, place: home });
    } else if (data) {
      // A node that nobody asks for files is ready sooner without them, and takes less memory.
      stored.volumes.defer(data.volume);
      await stored.mount(data.volume, "/data");
      await stored.showPast(data.volume);
    }
    for (const name of stored.volumes.names()) {
      if (config.mounts.some((mount) => "volume" in mount && mount.volume === name)) continue;
      if (stored.placesOf(name).length === 0) await stored.mount(name, `/vol/${name}`);
    }
    for (const one of config.mounts) {
      try {
        await mount(one);
      } catch (thrown) {
        throw new NineError(errnoOf(thrown), `${one.place}: the mount at ${one.at}: ${reasonOf(thrown)}`);
      }
    }
    for (const name of stored.volumes.opened()) await stored.showPast(name);
    return { data };
  },
});

function dataPlace(home: string, config: Config): DataPlace | undefined {
  if (config.mounts.some(({ at, order }) => at === "/data" && order === "replace")) return undefined;
  const folder = join(home, "data");
  return existsSync(folder) ? { folder } : { volume: "data" };
}
