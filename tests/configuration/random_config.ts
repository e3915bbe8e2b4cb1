import { stringify } from "yaml";
import type { Random } from "../fuzz/random.ts";

export const FOLDERS = ["f0", "f1", "f2"];
export const VOLUMES = ["v0", "v1", "data"];
export const PLACES = ["/a", "/b", "/a/sub", "/c/deep", "/data", "/vol/v0"];
/** Every configuration has these mounts, so a file that is open in them must never be disturbed. */
const FIXED = [{ at: "/fixed", host: "fixed" }, { at: "/memory", mem: {} }];

export type Keys = Record<string, unknown>;

/**
 * The next configuration: `before` with some keys drawn again. Folders are relative to the home, and `HOME` stands for it
 * in sockets, so that two homes can run it at once. Some binds have no source: then no node starts with it.
 */
export function nextConfig(random: Random, before: Keys): Keys {
  const some = <T>(from: readonly T[]) => from.filter(() => random.once(2));
  const retention = () =>
    Object.fromEntries(some(["everything", "hourly", "daily"]).map((key) => [key, 1 + random.below(400)]));
  const limit = () =>
    Object.fromEntries(some(["bytes", "files"]).map((unit) => [unit, 1_000_000 + random.below(3)]));
  const terms = () =>
    Object.fromEntries(some([
      ["priority", random.pick(["high", "normal", "low"])],
      ...["requests", "bandwidth", "compute"].map((rate) => [rate, 1_000_000 + random.below(2)]),
    ]));
  const source = () =>
    random.pick([
      { host: random.pick(FOLDERS) },
      { host: random.pick(FOLDERS) },
      { volume: random.pick(VOLUMES) },
      { mem: { bytesMax: 1_000_000 + random.below(2) } },
      { bind: random.pick(["/fixed", "/data", "/a"]) },
    ]);
  const draw: Record<string, () => unknown> = {
    mounts() {
      const mounts = ((before.mounts ?? []) as object[]).slice(FIXED.length).filter(() => !random.once(3));
      for (let more = random.below(3); more > 0; more--) {
        const order = random.weighted({ replace: 3, before: 1, after: 1 });
        mounts.splice(random.below(mounts.length + 1), 0, { at: random.pick(PLACES), ...source(), order });
      }
      return [...FIXED, ...mounts];
    },
    // Lazy, and at paths of their own, so that no process starts.
    servers: () =>
      Object.fromEntries(
        some(["kv", "queue"]).map((builtin) => [
          builtin,
          { builtin, lazy: true, ...random.once(2) && { at: random.pick([`/${builtin}`, `/c/${builtin}`]) } },
        ]),
      ),
    // Seldom, since a driver starts a process.
    devices: () => random.once(10) ? { sys: { driver: "sys" } } : {},
    listen: () =>
      some(["s0", "s1"]).map((name) => `unix!HOME/${name},users=${random.pick(["owner", "none"])}`),
    http: () => some(["127.0.0.1:0"]),
    retention,
    volumes: () =>
      some(VOLUMES).map((volume) => ({ volume, ...random.once(2) && { retention: retention() } })),
    local: () => some(VOLUMES).map((volume) => ({ volume, folders: [random.pick(["target", "build"])] })),
    quotas: () => ({
      volumes: Object.fromEntries(some(VOLUMES).map((name) => [name, limit()])),
      users: Object.fromEntries(some(["none"]).map((name) => [name, { ...limit(), ...terms() }])),
    }),
    users: () => Object.fromEntries(some(["ann", "bob"]).map((name, i) => [name, { uid: 4000 + i }])),
    groups: () => Object.fromEntries(some(["crew"]).map((name) => [name, 4000 + random.below(2)])),
    // Nothing is mounted at these paths, since an export would end with its mount.
    export: () => some(["/offered", "/lent"]).map((path) => ({ path, to: ["beta"], write: random.once(2) })),
    subscriptions: () => some(["shared"]).map((volume) => ({ volume })),
    copies: () => ({ days: 100 + random.below(2) }),
    merge: () => some(["*.md", "*.txt"]),
    audit: () => ({ owner: random.once(2) }),
    cpu: () => ({ jobs: 1 + random.below(2) }),
    // Paused, so that no Worker starts, and nothing is written beside the home.
    // Their volume never comes, so that no Worker starts.
    links: () =>
      some(["l0", "l1"]).map((name) => ({
        file: `HOME.${name}`,
        from: `/vol/absent/${name}`,
        trusted: random.once(2),
      })),
    folders: () =>
      some(["p0", "p1"]).map((name) => ({
        folder: `HOME.${name}`,
        path: `/data/${random.pick(FOLDERS)}`,
        paused: true,
        direction: random.pick(["both", "send-only"]),
      })),
    update: () => ({ channel: "manual", soakSeconds: random.below(2) }),
  };
  const next = { ...before, mounts: draw.mounts() } as Keys;
  for (const key of Object.keys(draw).slice(1)) {
    if (random.once(2)) next[key] = random.once(6) ? undefined : draw[key]();
  }
  return next;
}

export function textOf(keys: Keys): string {
  return `# drawn at random\n${stringify({ mounts: FIXED, ...keys }, { aliasDuplicateObjects: false })}`;
}
