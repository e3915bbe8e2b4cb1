import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { evictOldest } from "../../lib/evict_oldest.ts";
import { NineError, replaceFile } from "../../os/mod.ts";
import { parseManifest } from "../../translators/manifest/mod.ts";

/** Another node's module, which a recipe on a shared volume names. */
export interface Offer {
  readonly node: string;
  /** SHA-256 of `module.wasm`, hex. */
  readonly hash: string;
  /** The bytes are not checked yet. */
  download(signal: AbortSignal): Promise<{ manifest: string | undefined; bytes: Uint8Array }>;
}

/** Asks the other nodes that have the recipe at a path. It ends within seconds, and never fails. */
export type FindOffers = (recipe: string, name: string) => Promise<readonly Offer[]>;

/** For so long an answer is repeated, so that `ls -l` of a folder does not ask the mesh each time. */
const ANSWER_MS = 10_000;
const REMEMBERED_MAX = 1000;

/** Modules that this node lacks and others have. None is installed unless the node's owner names its hash. */
export class MissingModules {
  readonly #answers = new Map<string, { untilMs: number; offers: Promise<readonly Offer[]> }>();
  /** By name and hash. */
  readonly #offers = new Map<string, Offer>();

  constructor(readonly folder: string, readonly find: FindOffers) {}

  /** The error for a recipe whose module is missing, if other nodes have it. */
  async refusal(recipe: string, name: string): Promise<NineError | undefined> {
    const key = `${name} ${recipe}`;
    let answer = this.#answers.get(key);
    if (!answer || answer.untilMs < performance.now()) {
      this.#answers.set(
        key,
        answer = { untilMs: performance.now() + ANSWER_MS, offers: this.find(recipe, name) },
      );
      evictOldest(this.#answers, REMEMBERED_MAX);
    }
    const versions = [...Map.groupBy(await answer.offers, ({ hash }) => hash)].map(([hash, offers]) => {
      this.#offers.set(`${name} ${hash}`, offers[0]);
      const nodes = offers.map(({ node }) => node).join(", ");
      return `${nodes} ${offers.length === 1 ? "has" : "have"} it: lux9 translator fetch ${name} ${hash}`;
    });
    evictOldest(this.#offers, REMEMBERED_MAX);
    if (versions.length === 0) return undefined;
    return new NineError(
      "ENOENT",
      `There is no translator ${name} on this node, but ${versions.join(" and ")}`,
    );
  }

  /** Installs an offered module. It replaces none, and gets no grants. */
  async fetch(name: string, hash: string, signal: AbortSignal): Promise<void> {
    const offer = this.#offers.get(`${name} ${hash}`);
    if (!offer) {
      throw new NineError(
        "ENOENT",
        `No node has offered ${name} with that hash since this node started: read the recipe's output, and use the command in its error`,
      );
    }
    const { manifest, bytes } = await offer.download(signal);
    const came = createHash("sha256").update(bytes).digest("hex");
    if (came !== hash) {
      throw new NineError(
        "ESTALE",
        `${offer.node} sent a module with the hash ${came}, not ${hash}: read the recipe's output again`,
      );
    }
    if (manifest !== undefined && parseManifest(manifest, `${offer.node}'s manifest.yaml`).name !== name) {
      throw new NineError("EPROTO", `${offer.node} sent the manifest of another module than ${name}`);
    }
    const folder = join(this.folder, name);
    if (existsSync(join(folder, "module.wasm"))) {
      throw new NineError("EEXIST", `${name} is installed already: "lux9 translator rm ${name}" removes it`);
    }
    await Deno.mkdir(folder, { recursive: true, mode: 0o755 });
    // The manifest first: without a module it has no effect.
    for (const [file, contents] of [["manifest.yaml", manifest], ["module.wasm", bytes]] as const) {
      if (contents === undefined) continue;
      await replaceFile(join(folder, file), contents);
      await Deno.chmod(join(folder, file), 0o644);
    }
  }
}
