import type { RunningMesh } from "../../mesh/runtime/mod.ts";
import type { MeshVolumes, VolumeHost } from "../../mesh/replication/shares/mod.ts";
import { NineError, Subscribers } from "../../os/mod.ts";
import { type Change, type Config, KEYS } from "../../node/config/mod.ts";
import { isInMesh } from "../../node/home/mod.ts";
import { loadMesh } from "./load_mesh.ts";
import { agreed } from "../agreed/service.ts";
import { exported } from "../exported/service.ts";
import { log } from "../base/log/service.ts";
import { mounts } from "../mounts/service.ts";
import { policyFiles } from "../policies/service.ts";
import { servers } from "../hosting/service.ts";
import { declareService } from "../../node/service/declaration.ts";
import { translators } from "../translators/service.ts";
import { volumes } from "../volumes/service.ts";
import { meshAccess } from "./mesh_access.ts";
import { AtFirstUse } from "../../node/service/at_first_use.ts";

/** `/mesh` and `/n`: the other nodes of a mesh. A node that is in none loads nothing of it. */
export const mesh = declareService({
  name: "mesh",
  needs: { volumes, log, exported, agreed, mounts, policyFiles, servers, translators },
  paths: { mesh: { kind: "blocking", isReserved: true }, n: { kind: "blocking", isReserved: true } },
  keys: { mesh: KEYS.mesh, shares: KEYS.shares, subscriptions: KEYS.subscriptions },
  home: ["mesh"],
  streams: { admin: /^$/, attest: /^$/, module: /^$/ },
  async start(node, { volumes, log, exported: { exports }, agreed, servers, translators: { computed } }) {
    const entered = new Subscribers<[RunningMesh]>();
    const vaults: {
      firstCopy?: VolumeHost["copyFromVault"];
      catchUpWith?(member: string): Promise<void>;
      guard?(words: string[]): Promise<void>;
    } = {};
    const folders: { facts?: VolumeHost["foldersOf"] } = {};
    const nodeMesh = new AtFirstUse(async () =>
      new (await loadMesh()).NodeMesh(node, {
        volumes,
        log,
        exports,
        agreed,
        computed,
        servers: servers.measure,
        copyFromVault: async (...args) => await vaults.firstCopy?.(...args),
        catchUpFromVaults: async (member) => await vaults.catchUpWith?.(member),
        guardLastCopy: async (words) => await vaults.guard?.(words),
        foldersOf: (volume) => node.services.started.then(() => folders.facts?.(volume) ?? []),
        onEntered: (mesh) => entered.emit(mesh),
      })
    );

    if (isInMesh(node.home)) await (await nodeMesh.get()).start();
    return {
      ...meshAccess(
        () => nodeMesh.value?.running,
        entered,
        (word, { name }, thrown) => log.failure(word, `/mesh/peers/${name}`, thrown),
      ),
      /** Filled in by the service `vaults`, which starts later. */
      vaults,
      /** Filled in by the service `folders`. */
      folders,
      /** As `/mesh/status.json`, but it asks only the members that are connected already. */
      passiveStatus: async () => await nodeMesh.value?.passiveStatus(),
      copyOf: (volume: string) => nodeMesh.value?.volumes?.copyOf(volume),
      catchUp: async (volume: string, signal: AbortSignal) =>
        await nodeMesh.value?.volumes?.copyOf(volume)?.catchUp(signal) ?? [],
      /** Whether a member keeps all contents of a volume, by its last news. */
      contentsOn: (volume: string, member: string) =>
        nodeMesh.value?.volumes?.copyOf(volume)?.contentsOn(member),
      get running(): RunningMesh | undefined {
        return nodeMesh.value?.running;
      },
      isAttested: (share: string, member: string) => nodeMesh.value?.isAttested(share, member) ?? false,
      commands: {
        mesh: async (line, by) => await (await nodeMesh.get()).command(line.replace(/^\s*mesh\s*/, ""), by),
      },
      usage: "mesh init MESH NODE RECOVERY-KEY or mesh join INVITATION NODE",
      status() {
        const running = nodeMesh.value?.running;
        if (!running?.kept.self?.removed) {
          const reversible = running?.kept.membership.members.values().find(({ removed }) =>
            removed?.isReversible
          )?.name;
          return {
            ...running?.listenTrouble && { meshWaiting: running.listenTrouble },
            ...reversible &&
              {
                meshRevocation:
                  `the revocation of ${reversible} is not final yet: lux9 mesh revoke ${reversible} --recovery`,
              },
          };
        }
        return {
          meshTrouble: "this node is removed from the mesh: lux9 join with a new invitation brings it back",
        };
      },
      async verify(next, isEdit) {
        for (const one of isEdit ? [] : next.subscriptions ?? []) {
          const before = node.config.subscriptions?.find(({ volume }) => volume === one.volume);
          if (before?.contents !== one.contents) await nodeMesh.value?.volumes?.checkDeclaration(one);
        }
        return [
          ...meshChanges(node.config, next, isInMesh(node.home)),
          ...shareChanges(
            node.config,
            next,
            nodeMesh.value?.volumes?.shares,
            node.configuration.isExplicit,
          ),
          ...subscriptionChanges(node.config, next, isInMesh(node.home)),
        ];
      },
      async apply(config) {
        await (await nodeMesh.settled())?.configure(
          config,
          node.configuration.isExplicit ? "explicit" : "change",
        );
      },
      async stop() {
        await (await nodeMesh.settled())?.close();
      },
    };
  },
});

function meshChanges({ mesh: now = {} }: Config, { mesh: next = {} }: Config, isInMesh: boolean): Change[] {
  return (Object.keys({ ...now, ...next }) as (keyof typeof now)[]).flatMap((name): Change[] => {
    const [before, after] = [now, next].map((settings) => JSON.stringify(settings[name]));
    if (before === after) return [];
    const text = after === undefined ? `set ${name} to its default` : `set ${name} to ${after}`;
    const effect = isInMesh && !["bytesPerSecond", "limitLan", "limitBuckets", "upnp", "tpm"].includes(name)
      ? "; other nodes connect again"
      : "";
    return [{ key: "mesh", action: "change", text: text + effect }];
  });
}

/** An explicit `apply` or `rollback` also restores the unchanged entries that are `overruled`. */
function shareChanges(
  { shares: now = [] }: Config,
  { shares: next = [] }: Config,
  declared: MeshVolumes["shares"] | undefined,
  isExplicit: boolean,
): Change[] {
  const key = "shares";
  return [...new Set([...now, ...next].map(({ volume }) => volume))].flatMap((volume): Change[] => {
    const [before, after] = [now, next].map((shares) => shares.find((one) => one.volume === volume));
    const isOverruled = declared?.overruled.some((one) => one.volume === volume);
    if (JSON.stringify(before) === JSON.stringify(after) && !(isOverruled && isExplicit)) return [];
    if (!after) {
      return [{
        key,
        action: "remove",
        text: declared?.endsWithEntry(volume)
          ? `stop sharing ${volume}; the replicas stay, but no longer sync`
          : `stop declaring ${volume}`,
      }];
    }
    const refusal = declared?.guestRefusal(after);
    // A guest whom the entry has named all along may have lost the volume by a command, and must block no other edit.
    if (refusal && !(before && declared?.guestRefusal(before) === refusal)) {
      throw new NineError("EINVAL", refusal);
    }
    const guests =
      declared?.guestsOf(after).filter((name) =>
        !after.with?.includes(name) && !(after.with && before?.with?.includes(name))
      ) ?? [];
    const terms = `${after.readOnly ? ", read-only" : ""}${
      after.require ? `, require ${after.require}` : ""
    }`;
    return [{
      key,
      action: before ? "change" : "add",
      text: `share ${volume} with ${after.with?.join(", ") ?? "all members"}${terms}` +
        (guests.length > 0 ? `; guests keep it: ${guests.join(", ")}` : "") +
        (isOverruled ? "; this undoes a later command, and grants again what that withdrew" : ""),
    }];
  });
}

function subscriptionChanges(now: Config, next: Config, isInMesh: boolean): Change[] {
  const key = "subscriptions";
  const [before, after] = [now, next].map((config) => new Map(config[key]?.map((one) => [one.volume, one])));
  const removed = [...before.keys()].filter((volume) => !after.has(volume)).map((volume): Change => (
    {
      key,
      action: "remove",
      text: `stop declaring ${volume}; a replica stays until lux9 unsubscribe ${volume}`,
    }
  ));
  return removed.concat([...after.values()].flatMap((one): Change[] => {
    const { volume, ...options } = one;
    if (JSON.stringify(before.get(volume)) === JSON.stringify(one)) return [];
    const text = [`subscribe to ${volume}`, ...Object.entries(options).map((option) => option.join(" "))];
    for (const mode of ["paused", "receiveOnly"] as const) {
      if (before.get(volume)?.[mode] && one[mode] === undefined) text.push(`${mode} false`);
    }
    if (!isInMesh) text.push("once this node is in a mesh");
    return [{ key, action: before.has(volume) ? "change" : "add", text: text.join(", ") }];
  }));
}
