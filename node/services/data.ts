import { existsSync } from "node:fs";
import { join } from "node:path";
import type { Config } from "../config/mod.ts";
import { folderOrigin } from "../policies/origins.ts";
import type { Service, ServiceContext } from "./service.ts";
import type { VolumeService } from "./volumes.ts";

/** The volume that is at `/data`. */
const DATA = "data";

/** What `/data` is unless `lux9.yaml` says so: a volume, or the folder of a home that has had one from before. */
export type DataPlace = { readonly volume: string } | { readonly folder: string };

export function dataPlace(home: string, config: Config): DataPlace | undefined {
  if (config.mounts.some(({ at, order }) => at === "/data" && order === "replace")) return undefined;
  const folder = join(home, DATA);
  return existsSync(folder) ? { folder } : { volume: DATA };
}

/** `/data`: the files that a node has without being told of any. */
export function data(
  { home, config, namespace, call, servers }: ServiceContext,
  stored: VolumeService,
): Service {
  return {
    async start() {
      const place = dataPlace(home, config);
      if (place === undefined) return;
      if ("folder" in place) {
        const folder = { label: place.folder, isExportable: true, origin: folderOrigin(place.folder) };
        const server = servers.host(place.folder);
        return await namespace.mount(server, "/data", call, { ...folder, watch: server.watch });
      }
      // A node that nobody asks for files is ready sooner without them, and takes less memory.
      stored.volumes.defer(place.volume);
      await stored.mount(place.volume, "/data");
      await stored.showPast(place.volume);
    },
  };
}
