import { fileURLToPath } from "node:url";
import { brotliDecompressSync } from "node:zlib";

/** These homes keep ageing, and no retention limit may remove anything from them. */
export const KEEP_ALL = {
  retention: { everything: Infinity, hourly: Infinity, daily: Infinity },
  copies: { days: 1_000_000 },
} as const;

/**
 * Unpacks homes with a volume `data` as the released commit 3c6f921 wrote them (volume format 5), for the
 * duration of `act`:
 *
 * - `here` and `there`: two replicas that were changed concurrently, synced, and closed cleanly.
 * - `killed`: a copy of `here` whose node was killed with a write that only the log of operations has.
 */
export function withReleasedHomes(
  act: (homes: { readonly here: string; readonly there: string; readonly killed: string }) => Promise<void>,
): Promise<void> {
  return withUnpacked(
    "homes_of_3c6f921",
    (folder) => act({ here: `${folder}/here`, there: `${folder}/there`, killed: `${folder}/killed` }),
  );
}

/**
 * Unpacks two replicas that 3c6f921 could no longer sync. `ahead` wrote the file `future` while its clock
 * said 2100, and continued with a correct clock. `right` is the other replica.
 */
export function withHomeCutOff(
  act: (homes: { readonly ahead: string; readonly right: string }) => Promise<void>,
): Promise<void> {
  return withUnpacked(
    "wrong_clock_homes_of_3c6f921",
    (folder) => act({ ahead: `${folder}/ahead`, right: `${folder}/right` }),
  );
}

/**
 * The home of `alpha` in the mesh `lab`, with volume format 6. It shares `data` with `beta`, has a merged text, a conflict, a
 * snapshot and a local folder, and is paused. Its keys are of no use elsewhere.
 */
export function withMeshHome(act: (home: string) => Promise<void>): Promise<void> {
  return withUnpacked("mesh_home_of_format_6", (folder) => act(`${folder}/alpha`));
}

/**
 * The same home as the released commit c273337 wrote it (volume format 7), with a file and a finished job in
 * `/agreed`. Its node was killed right after it had accepted `last.txt`.
 */
export function withKilledMeshHome(act: (home: string) => Promise<void>): Promise<void> {
  return withUnpacked("mesh_home_of_c273337", (folder) => act(`${folder}/alpha`));
}

export type UsedRelease = "16372cea" | "7e362c35" | "48337fb4" | "f96febb5";

/**
 * A folder as a release left it at /srv/used: the `home` of a paused node with kv, a queue and a registry's server,
 * the synced folder `plans`, the vault `usb` with its `paper-key`, and `user` with a linked dotfile. The servers' caches are left out.
 *
 * That of 7e362c35 also has the volume `photos` with a cache limit. Its `cover` is pinned, and its `film` is only in the vault
 * s3://tests/used, whose objects are in `bucket`. The node will look for that vault at `endpoint`. The filler `rights.reserve` is left out.
 *
 * That of 48337fb4 has the same, with vaults of format 3, and the guest `visitor`, who may read only the volume `trip`.
 *
 * That of f96febb5 has the same, with vaults of format 4, and without the cache of translators. The history of `data`, `films` and
 * `work` lasts 100 years. It also has:
 *
 * - The thin folder `films`, with the `largeText` files `sea` and `sky` and the small `note`. No vault has them. `sky` was "dawn",
 *   until "dusk" was written through the tree.
 * - The backup folder `work`, which leaves out `*.iso` and caches. Its vault `safe` is compressed, and has two restore points.
 *   `team` and `team/pay` have other owners and ACLs.
 * - Documents at /docs: `card.json` with an application's types, `todo.json` with one resolved and two open conflicts,
 *   `count.json` with enough saves to be compacted, and a removed one, `removed.json`.
 * - The TypeScript translators `shout`, `title` with an inverse, and `rows` for trees, the recipe /data/loud.fn, and the gallery's
 *   module `head`, installed as `first`.
 */
export function withUsedHome(
  release: UsedRelease,
  endpoint: string,
  act: (folder: string) => Promise<void>,
): Promise<void> {
  return withUnpacked(`used_home_of_${release}`, (folder) => {
    if (release !== "16372cea") {
      const path = `${folder}/home/vaults/buckets`;
      const [bucket] = JSON.parse(Deno.readTextFileSync(path));
      Deno.writeTextFileSync(path, JSON.stringify([{ ...bucket, endpoint }]));
    }
    return act(folder);
  });
}

/**
 * A small folder as 8100a91e4 left it at /srv/used. `home` backed up the folder `work` without `*.iso` to the vault `usb`, which
 * `paper-key` opens. Then `other/home` took that backup over with the folder `other/work`, and `home` has seen that. The file
 * `report` says "draft" in the first restore point, "final" in `other/work`, and "stale" in `work`.
 *
 * `home` also keeps a refused text for /data/config.yaml, and has the script `frame`, which prepares the further input `layout`
 * for the recipe /data/pages.fn. The compiled translators and the fillers `ballast` and `rights.reserve` are left out.
 */
export function withTakenOverHome(act: (folder: string) => Promise<void>): Promise<void> {
  return withUnpacked("taken_over_home_of_8100a91e4", act);
}

/**
 * A small folder as 9dcc34f33 left it at /srv/used, with three nodes of one mesh that all had the address 10.9.0.1:
 *
 * - `home` is the admin alpha. It serves the folder `site` at /site, and exports it to the member `beta` for reading.
 * - `visitor` is a guest of the volume `trip`, to which alpha has written `route` and the guest `packing`.
 * - alpha backs up `data` to the vault `usb`, which `paper-key` opens. `report` says "draft" in the snapshot `then`, and "final" now.
 * - alpha has the document /docs/todo.json, and the built script `shout`, whose source is gone.
 *
 * History lasts 100 years. Logs, caches and the fillers `ballast` and `rights.reserve` are left out.
 */
export function withServingHome(act: (folder: string) => Promise<void>): Promise<void> {
  return withUnpacked("serving_home_of_9dcc34f33", act);
}

/**
 * A small folder as 0d411c899 left it at /srv/used, with two nodes of one mesh that both had the address 10.9.0.1:
 *
 * - `home` is the admin alpha. It syncs the folder `plans` with /data/plans, and backs up `data` to the vault `usb`, which `paper-key` opens.
 * - In the snapshot `then`, `garden.md` says "one" and `gone.md` exists. Now `garden.md` says "two".
 * - alpha has the server kv, and the document /docs/card.json with an application's types and one open conflict.
 * - `beta` takes the translators that alpha publishes. It has got `shout`, and was away when alpha published `hush`, whose clock is fixed.
 * - The lock `door` was taken and released.
 *
 * History lasts 100 years. Logs, caches and the fillers `reserve` and `rights.reserve` are left out.
 */
export function withPublishingHome(act: (folder: string) => Promise<void>): Promise<void> {
  return withUnpacked("publishing_home_of_0d411c899", act);
}

/** The large files in the used home of f96febb5: 1.2 MB that compress well, with no two equal chunks. */
export function largeText(word: string): string {
  return Array.from({ length: 300 }, (_, i) => `${"".padEnd(3999, `${word} ${i} `)}\n`).join("");
}

async function withUnpacked(name: string, act: (folder: string) => Promise<void>): Promise<void> {
  const archive = fileURLToPath(new URL(`testdata/${name}.tar.br`, import.meta.url));
  const folder = await Deno.makeTempDir({ prefix: "lux9-homes-" });
  try {
    const tar = new Deno.Command("tar", { args: ["-x", "--acls", "--xattrs", "-C", folder], stdin: "piped" })
      .spawn();
    const writer = tar.stdin.getWriter();
    await writer.write(brotliDecompressSync(Deno.readFileSync(archive)));
    await writer.close();
    if (!(await tar.status).success) throw new Error(`tar cannot unpack ${archive}`);
    await act(folder);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}
