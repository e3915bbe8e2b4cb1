import { roomAt } from "../../state/disk/mod.ts";
import { children } from "../../lib/supervisor/mod.ts";
import { type DiskSample, SAMPLE_MS, withSample } from "./disk_samples.ts";
import type { adviceFiles } from "./mod.ts";
import { jsonText } from "../../node/service/status_text.ts";
import { agreed } from "../agreed/service.ts";
import { vaults } from "../vaults/service.ts";
import { mesh } from "../mesh/service.ts";
import { folders } from "../folders/service.ts";
import { publishers } from "../publishers/service.ts";
import { servers } from "../hosting/service.ts";
import { declareService } from "../../node/service/declaration.ts";
import { volumes } from "../volumes/service.ts";
import { translators } from "../translators/service.ts";

const load = (): Promise<typeof import("./mod.ts")> => import(import.meta.resolve("./mod.ts"));

/** A disk with more room is reported only for its trend. */
const ROOMY_BYTES = 1e9;

/** `/advice` and `/health.json`. Until somebody reads them, the service only notes the disk's free space once an hour. */
export const advice = declareService({
  name: "advice",
  needs: { volumes, mesh, agreed, servers, vaults, folders, publishers, translators },
  paths: {
    advice: { kind: "control" },
    "advice.json": { kind: "control" },
    "advice.count": { kind: "control" },
    "health.json": { kind: "control" },
  },
  home: ["advice.muted"],
  start(
    node,
    { volumes: { volumes, placesOf }, mesh, agreed, servers, vaults, folders, publishers, translators },
  ) {
    let samples: readonly DiskSample[] = [];
    function sampleDisk(timeMs = Date.now()): void {
      try {
        samples = withSample(samples, { timeMs, freeBytes: roomAt(node.home).free });
      } catch {
        // The home is gone, which /advice reports when it is read.
      }
    }
    sampleDisk();
    const timer = setInterval(() => sampleDisk(), SAMPLE_MS);
    Deno.unrefTimer(Number(timer));

    const httpListeners = () => [...node.config.http ?? [], ...node.launch?.http ?? []];
    const hasUnappliedEdits = () => node.configuration.status().isEdited;
    /** The observer takes some megabytes, so a mere count does not load it into a node where nothing has happened. */
    const isIdle = () =>
      volumes.opened().length === 0 && !hasUnappliedEdits() && roomAt(node.home).free >= ROOMY_BYTES &&
      translators.computed.unseenNotes().length === 0 &&
      !httpListeners().some((listener) => listener.includes(",cert=")) &&
      [...children.values()].every(({ crashTimesMs }) => crashTimesMs.length === 0);

    let loaded: Promise<ReturnType<typeof adviceFiles>> | undefined;
    const files = () =>
      loaded ??= load().then(({ adviceFiles }) =>
        adviceFiles({
          ...{ home: node.home, owner: node.call.user, serve: node.serve, isServer: servers.has },
          diskSamples: () => samples,
          // `data` is served before it exists, and opening it would create it.
          volumes: () =>
            volumes.served().filter((name) => volumes.names().includes(name)).map((name) => (
              {
                name,
                at: placesOf(name),
                isOpen: volumes.opened().includes(name),
                store: () => volumes.store(name),
              }
            )),
          vaults: async (isQuick) => isQuick ? vaults.rows() : await vaults.report(),
          hasLocalFiles: (volume) => volumes.hasLocalFiles(volume),
          ...{ foldersOf: folders.facts, contentsOn: mesh.contentsOn },
          translatorDifferences: publishers.differences,
          unseenNotes: translators.computed.unseenNotes,
          mesh: () => mesh.running,
          voters: () => agreed.loaded?.links && agreed.loaded.voters.voters.map(({ name }) => name),
          ...{ httpListeners, hasUnappliedEdits },
        })
      );
    // They are not listed, so that a copy or a search of the tree does not start the observer.
    const hidden = { isListed: false, mode: 0o400 };
    return {
      sampleDisk,
      files: {
        advice: {
          ...{ ...hidden, mode: 0o600 },
          text: async (call) => await (await files()).text(call),
          command: async (line, call) => await (await files()).command(line, call),
        },
        "advice.json": { ...hidden, text: async (call) => jsonText(await (await files()).advice(call)) },
        "advice.count": {
          ...hidden,
          text: async (call) => !loaded && isIdle() ? "" : `${await (await files()).count(call)}\n`,
        },
        "health.json": { ...hidden, text: async (call) => jsonText(await (await files()).health(call)) },
      },
      stop: () => clearInterval(timer),
    };
  },
});
