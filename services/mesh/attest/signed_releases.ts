import { Tree } from "../../../9p/mod.ts";
import type { SignedRelease } from "../../../mesh/attestation/reports/mod.ts";
import { exists, reasonOf } from "../../../os/mod.ts";
import { isInDist, programOf } from "../../../node/releases/program/mod.ts";
import type { ServiceContext } from "../../../node/service/declaration.ts";
import { ownClient } from "../../../node/service/own_client.ts";

/** Attestations for requirements come in bursts, and share one reading of the repository. */
const KEPT_MS = 5000;

/** Looks releases up in this node's copy of the mesh's repository. */
export class SignedReleases {
  readonly #recent = new Map<string, Promise<SignedRelease>>();

  constructor(readonly node: ServiceContext) {}

  /** With `isFresh` it reads the repository anew. */
  find(version: string, arch: string, isFresh: boolean): Promise<SignedRelease> {
    if (isFresh) return this.#read(version, arch);
    return this.#recent.getOrInsertComputed(`${version} ${arch}`, (key) => {
      Deno.unrefTimer(Number(setTimeout(() => this.#recent.delete(key), KEPT_MS)));
      return this.#read(version, arch);
    });
  }

  async #read(version: string, arch: string): Promise<SignedRelease> {
    const { home, call } = this.node;
    const { meshReleases, trustFolder }: typeof import("../../../node/releases/client/mod.ts") = await import(
      import.meta.resolve("../../../node/releases/client/mod.ts")
    );
    try {
      await using client = await ownClient(this.node, "attest", call.user);
      const tree = await Tree.attach(client, { uname: call.user.name });
      // Expiry is ignored: the hashes stay signed, and a wrong clock must not close every export.
      const releases = await meshReleases(tree, home, { subscribe: false, nowMs: 0 });
      if (releases.all.length === 0) return { state: "no-releases", reason: "No release is published yet" };
      const release = releases.all.find((one) => one.version === version && one.arch === arch);
      if (release === undefined) return { state: "unsigned" };
      const { files } = await releases.manifest(release);
      return {
        state: "signed",
        isWithdrawn: release.withdrawn !== undefined,
        ...programOf(files),
        sourceOnly: programOf(files.filter(({ path }) => !isInDist(path))),
      };
    } catch (thrown) {
      // Once a root is pinned, nobody may turn the comparison off by damaging the repository.
      const isPinned = exists(`${trustFolder(home)}/trusted.json`);
      return { state: isPinned ? "unreadable" : "no-releases", reason: reasonOf(thrown) };
    }
  }
}
