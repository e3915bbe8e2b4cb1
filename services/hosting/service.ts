import { z } from "zod";
import { Subscribers } from "../../os/mod.ts";
import { type Config, KEYS, wantedServers } from "../../node/config/mod.ts";
import type { HostedServers } from "./mod.ts";
import { declareService, PART } from "../../node/service/declaration.ts";
import { driverServers, netServer } from "./part_servers.ts";
import { requireUnscopedOwner } from "../../node/users/mod.ts";
import { DEVICES } from "./devices/settings.ts";
import { listChanges } from "../../node/service/changes.ts";
import { Serial } from "../../lib/async/serial.ts";
import { log } from "../base/log/service.ts";

const load = (): Promise<typeof import("./mod.ts")> => import(import.meta.resolve("./mod.ts"));

/** The servers that may run on a kernel without Landlock, by their names in /proc. A name may be listed before its server is added. */
const WITHOUT_LANDLOCK = z.array(z.string().min(1).max(100)).max(1024).optional();

/** File servers in processes of their own, and `/servers.ctl`, which commands them. The service `mounts` mounts them, also in `/srv`. */
export const servers = declareService({
  name: "servers",
  needs: { log },
  // Every server is also below /srv. As a control path, that would keep policies and borrows off all their files.
  paths: {
    srv: { kind: "blocking", isView: true },
    "servers.ctl": { kind: "control" },
    dev: PART,
    net: PART,
  },
  keys: { servers: KEYS.servers, devices: DEVICES, withoutLandlock: WITHOUT_LANDLOCK },
  home: ["servers", "secrets"],
  servers: (config) => [...driverServers(config), ...netServer(config)],
  async start(node, { log }) {
    const ready = new Subscribers();
    let hosted: HostedServers | undefined;
    async function loaded(): Promise<HostedServers> {
      const { HostedServers } = await load();
      return hosted ??= new HostedServers(node, () => ready.emit());
    }
    const isUsed = (config: Config) =>
      hosted !== undefined || wantedServers(config, node.declared.partServers).size > 0;
    let applied: Config = node.config;
    const applying = new Serial();
    function apply(config: Config): Promise<void> {
      applied = config;
      return applying.run(async () => {
        if (!isUsed(config)) return;
        node.policies.setGranted((await load()).grantRules(config));
        await (await loaded()).apply(node.policies.inForce(config));
      });
    }
    // The server of /net has the addresses of each node under its present name.
    node.policies.holdersChanged.subscribe(() => {
      if (applied.allow) apply(applied).catch((thrown) => log.failure("allow", "/net", thrown));
    });
    await apply(node.config);
    return {
      /** A server has begun to serve. */
      ready,
      has: (child: object) => [...hosted?.all.values() ?? []].some((server) => server.child === child),
      /** The code of each server, for attestation. */
      measure: () =>
        [...hosted?.all.values() ?? []].map(({ name, entry, instance }) => {
          const digest = instance?.launch ? instance.launch.version : entry.version;
          const code = entry.builtin
            ? "built-in" as const
            : digest || entry.module
            ? "copy" as const
            : "in-place" as const;
          return { name, code, digest, isRunning: instance?.pid !== undefined };
        }),
      netChannel: () => hosted?.all.values().find(({ entry }) => entry.part === "/net")?.instance?.netChannel,
      filesOf: (name: string) => hosted?.all.get(name)?.files,
      files: {
        "servers.ctl": {
          mode: 0o600,
          isListed: false,
          // A device comes with its register map.
          lineBytesMax: 512 * 1024,
          async answer(line, call) {
            // A server is code that runs on this machine, so no policy and no scope can grant this.
            requireUnscopedOwner(call, "command servers");
            return (await load()).answerControl(await loaded(), line, call);
          },
        },
      },
      status() {
        const errors = [...hosted?.all.values() ?? []].flatMap(({ name, lastError }) =>
          lastError ? `${name} ${lastError}: see lux9 server logs ${name}` : []
        );
        const noticeOf = (builtin: string) =>
          [...hosted?.all.values() ?? []].flatMap(({ name, entry, instance }) =>
            entry.builtin === builtin && instance?.notice
              ? `In ${entry.at ?? `/srv/${name}`}, ${instance.notice}`
              : []
          ).join("; ");
        const serverNotice = noticeOf("documents");
        const kvNotice = noticeOf("kv");
        return {
          ...errors.length > 0 && { serverTrouble: errors.join("; ") },
          ...serverNotice && { serverNotice },
          ...kvNotice && { kvNotice },
        };
      },
      verify: async (next) => [
        ...listChanges("withoutLandlock", node.config.withoutLandlock ?? [], next.withoutLandlock ?? []),
        ...isUsed(next) ? await (await loaded()).verify(node.policies.inForce(next)) : [],
      ],
      apply,
      stop: () => hosted?.stop(),
    };
  },
});
