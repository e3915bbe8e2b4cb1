import { z } from "zod";
import { exists } from "../../os/mod.ts";
import { LIMITS } from "../../lib/supervisor/confine/schema.ts";
import type { Config, PartServer } from "../../node/config/mod.ts";
import type { CpuHost, JobDesk } from "./mod.ts";
import { valueChanges } from "../../node/service/changes.ts";
import { exported } from "../exported/service.ts";
import { mesh } from "../mesh/service.ts";
import { declareService, PART } from "../../node/service/declaration.ts";
import { volumes } from "../volumes/service.ts";
import { requireDirectOwner } from "../../node/users/mod.ts";
import { AtFirstUse } from "../../node/service/at_first_use.ts";

const load = (): Promise<typeof import("./mod.ts")> => import(import.meta.resolve("./mod.ts"));

const SETTINGS = z.lazy(() =>
  z.strictObject({ jobs: z.int().min(1).max(256).optional(), limits: LIMITS.optional() })
).optional();

/** It mounts and starts sandboxes, which no confined process can. It is not lazy, so that the first job starts as fast as any. */
const SERVER: PartServer = {
  part: "/cpu",
  builtin: "cpu",
  main: import.meta.resolve("./server/main.ts"),
  grants: { unconfined: true },
};

/** The node's side of `lux9 cpu`: `/cpu.ctl` offers folders to jobs elsewhere, and the server of `/cpu` gets its jobs admitted. */
export const cpu = declareService({
  name: "cpu",
  needs: { mesh, volumes, exported },
  paths: { cpu: PART, "cpu.ctl": { kind: "control" } },
  keys: { cpu: SETTINGS },
  home: ["cpu-offers.json"],
  servers: ({ allow = {} }) => Object.values(allow).some(({ cpu }) => cpu) ? [SERVER] : [],
  streams: { cpu: /^[0-9a-f]{32}$/ },
  async start(node, needs) {
    const host: CpuHost = {
      node,
      offersFile: `${node.home}/cpu-offers.json`,
      mesh: () => needs.mesh.running,
      exportsTo: (name) => needs.exported.exports.to(name),
      dial: needs.mesh.dial,
      isAttested: needs.mesh.isAttested,
      placesOf: (volume) => needs.volumes.placesOf(volume),
      hasLocalFiles: (volume) => needs.volumes.volumes.hasLocalFiles(volume),
    };
    let desk: JobDesk | undefined;
    const loaded = new AtFirstUse(async () => {
      const module = await load();
      const offers = new module.Offers(host);
      return { ...module, offers, restored: offers.restore().then(() => offers, () => offers) };
    });

    needs.mesh.use({ changed: () => desk?.review() });
    node.policies.holdersChanged.subscribe(() => {
      desk?.review();
      // An offer whose end cannot be saved is refused when the next start restores it.
      loaded.value?.offers.review().catch(() => {});
    });
    needs.mesh.accept("cpu", async (duplex, { key }, ticket) => {
      const { restored } = await loaded.get();
      (await restored).serve(ticket, key, duplex);
    });

    async function apply(config: Config): Promise<void> {
      const [name] = [...node.declared.partServers(config)].find(([, { part }]) => part === "/cpu") ?? [];
      const folder = name && `${node.home}/servers/${name}/state`;
      desk?.review();
      if (desk?.stateFolder === folder) return;
      desk?.stop();
      desk = undefined;
      if (folder === undefined) return;
      const { JobDesk, offers } = await loaded.get();
      desk = new JobDesk(host, offers, folder);
    }

    await apply(node.config);
    if (exists(host.offersFile)) await loaded.get();
    return {
      files: {
        "cpu.ctl": {
          mode: 0o600,
          isListed: false,
          isDialogue: true,
          stream(call) {
            // An offer hands out files with the rights of the node's process.
            requireDirectOwner(call, "offer folders to jobs");
            const control = loaded.get().then(({ offerControl, restored }) => offerControl(restored));
            return {
              read: async (max, signal) => (await control).read(max, signal),
              command: async (line, call) => (await control).command!(line, call),
              close: () => void control.then((one) => one.close()),
            };
          },
        },
      },
      verify: (next) => valueChanges("cpu", node.config.cpu, next.cpu),
      apply,
      async stop() {
        desk?.stop();
        await (await loaded.settled())?.offers.stop();
      },
    };
  },
});
