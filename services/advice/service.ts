import { roomAt } from "../../state/disk/mod.ts";
import { children } from "../../lib/supervisor/mod.ts";
import { type DiskSample, SAMPLE_MS, storedSamples, withSample } from "./disk_samples.ts";
import type { Effort } from "./health_gauge.ts";
import { AtFirstUse } from "../../node/service/at_first_use.ts";
import { requireUnscopedOwner } from "../../node/users/mod.ts";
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
import { exists, replaceFile } from "../../os/mod.ts";
import { log } from "../base/log/service.ts";

const load = (): Promise<typeof import("./health_gauge.ts")> =>
  import(import.meta.resolve("./health_gauge.ts"));

/** A disk with more room is reported only for its trend. */
const ROOMY_BYTES = 1e9;
const CHANGE_BYTES_MIN = 1e6;

/** `/health.json`. Until somebody asks for it, the service only notes the disk's free space once an hour. */
export const advice = declareService({
  name: "advice",
  needs: { log, volumes, mesh, agreed, servers, vaults, folders, publishers, translators },
  paths: { "health.json": { kind: "control" } },
  home: ["advice.disk"],
  async start(
    node,
    { log, volumes: { volumes, placesOf }, mesh, agreed, servers, vaults, folders, publishers, translators },
  ) {
    const samplesFile = `${node.home}/advice.disk`;
    const onError = (thrown: unknown) => log.failure("advice", "/advice", thrown);
    let samples: readonly DiskSample[] = [];
    if (exists(samplesFile)) samples = await storedSamples(samplesFile, Date.now()).catch(onError) ?? [];
    function sampleDisk(timeMs = Date.now()): void {
      try {
        samples = withSample(samples, { timeMs, freeBytes: roomAt(node.home).free });
      } catch {
        // The home is gone, which /advice reports when it is read.
      }
    }
    sampleDisk();
    const timer = setInterval(() => {
      sampleDisk();
      // A disk that nobody writes to has no trend, and may sleep.
      const changedBytes = Math.abs((samples.at(-1)?.freeBytes ?? 0) - (samples.at(-2)?.freeBytes ?? 0));
      if (changedBytes >= CHANGE_BYTES_MIN) {
        replaceFile(samplesFile, JSON.stringify(samples)).catch(onError);
      }
    }, SAMPLE_MS);
    Deno.unrefTimer(Number(timer));

    const httpListeners = () => [...node.config.http ?? [], ...node.launch?.http ?? []];
    const voters = () => agreed.loaded?.links && agreed.loaded.voters;
    const hasUnappliedEdits = () => node.configuration.status().isEdited;
    /** The checks take some megabytes, so a mere count does not load them into a node where nothing has happened. */
    const isIdle = () =>
      !gauge.isUsed && volumes.opened().length === 0 && !hasUnappliedEdits() &&
      roomAt(node.home).free >= ROOMY_BYTES &&
      !voters()?.trouble && !mesh.running?.peers.some(({ way }) => way === "away") &&
      translators.computed.unseenNotes().length === 0 && !translators.computed.hidden.hasSuspects &&
      !httpListeners().some((listener) => listener.includes(",cert=")) &&
      [...children.values()].every(({ crashTimesMs }) => crashTimesMs.length === 0);

    const gauge = new AtFirstUse(async () =>
      (await load()).healthGauge({
        home: node.home,
        owner: node.call.user,
        isServer: servers.has,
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
        foldersOf: folders.facts,
        nestedFoldersOf: folders.nestedIn,
        async secondCopiesOf(volume, at) {
          const { secondCopies }: typeof import("../space/second_copies.ts") = await import(
            import.meta.resolve("../space/second_copies.ts")
          );
          return await secondCopies(await volumes.store(volume), at, folders.declared());
        },
        contentsOn: mesh.contentsOn,
        translatorDifferences: publishers.differences,
        unseenNotes: translators.computed.unseenNotes,
        hiddenOutputs: translators.hiddenOutputs,
        mesh: () => mesh.running,
        voters,
        takesUpdates: () => "update" in node.config,
        httpListeners,
        hasUnappliedEdits,
      })
    );
    const measure = async (effort: Effort) => await (await gauge.get())(effort);
    return {
      sampleDisk,
      isIdle,
      measure,
      files: {
        "health.json": {
          // So a copy or a search of the tree measures nothing.
          isListed: false,
          mode: 0o400,
          async text(call) {
            requireUnscopedOwner(call);
            return jsonText(await measure("thorough"));
          },
        },
      },
      stop: () => clearInterval(timer),
    };
  },
});
