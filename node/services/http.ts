import { KEYS, parseHttpListen } from "../config/mod.ts";
import { httpFolder, socketOf } from "../home/mod.ts";
import { type RunningHttp, startHttp } from "../http/mod.ts";
import { listeners } from "./listeners.ts";
import { declareService } from "./service.ts";

/** Serves the faces where `http` in lux9.yaml and `--http` say. Their Worker is a client of the home's own socket. */
export const http = declareService({
  name: "http",
  needs: { listeners },
  keys: { http: KEYS.http },
  async start({ home, config, launch, onRested }) {
    const wanted = launch && launch.onlySocket === undefined
      ? [...config.http ?? [], ...launch.http ?? []]
      : [];
    const listens = wanted.map(parseHttpListen);
    if (listens.some(({ tls }) => tls.by === "acme")) {
      // The first use of TLS settles whom the whole process trusts, and a mesh must trust no authority. ACME brings its own roots.
      const { trustNoAuthority }: typeof import("../../mesh/tls/mod.ts") = await import(
        import.meta.resolve("../../mesh/tls/mod.ts")
      );
      trustNoAuthority();
    }
    let running: RunningHttp | undefined;
    if (listens.length > 0) {
      running = await startHttp({
        listens,
        home,
        socket: socketOf(home),
        folder: httpFolder(home),
        version: launch!.version,
        users: { users: config.users, groups: config.groups },
      }, onRested);
    }
    return {
      urls: () => running?.urls ?? [],
      status: () => ({
        ...running && { http: running.urls },
        ...running?.troubles().length && { httpTrouble: running.troubles().join("; ") },
      }),
      stop: () => running?.stop(),
    };
  },
});
