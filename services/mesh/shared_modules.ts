/**
 * Modules that recipes on shared volumes name. A stream of the kind `module` carries one question:
 * `ask {volume, recipe, name, wantsBytes}`, answered by `offer {hash, size, manifest}` and the `piece`s, or by closing.
 */
import { dirname, join } from "node:path";
import { z } from "zod";
import { type FileServer, NineError, O, Qt, type RequestContext } from "../../9p/mod.ts";
import { concatenate } from "../../lib/concatenate.ts";
import { accessTo, type Key, type Member } from "../../mesh/membership/mod.ts";
import { FrameStream, type MeshPart, type RunningMesh } from "../../mesh/runtime/mod.ts";
import type { PeerStream } from "../../mesh/network/connections/mod.ts";
import { ignoreErrno } from "../../os/mod.ts";
import { recipeName } from "../../servers/computed/mod.ts";
import { type Module, MODULE_BYTES_MAX } from "../../translators/library/mod.ts";
import { joinClock, NAME } from "../../translators/manifest/mod.ts";
import { parseRecipe, RECIPE_BYTES_MAX } from "../../translators/recipe/mod.ts";
import type { Offer } from "../translators/missing_modules.ts";

const FRAME = { ask: 1, offer: 2, piece: 3 } as const;
const PIECE_BYTES = 256 * 1024;
/** An offer has a manifest of up to 64 KiB, as a JSON string. */
const FRAME_BYTES_MAX = 512 * 1024;
const ASK_MS = 3000;
const PIECE_MS = 30_000;
/** Holders are asked in rounds, until one has the module. */
const ASKED_AT_ONCE = 8;
const ASKED_MAX = 24;

const question = z.object({
  volume: z.string().max(100),
  /** The names from the volume's root to the recipe's output. */
  recipe: z.array(z.string().regex(/^(?!\.\.?$)[^/\0]{1,255}$/)).min(1).max(256),
  name: z.string().regex(NAME),
  wantsBytes: z.boolean(),
});
type Question = z.infer<typeof question>;
const answer = z.object({
  hash: z.string().regex(/^[0-9a-f]{64}$/),
  size: z.number().int().min(0).max(MODULE_BYTES_MAX),
  manifest: z.string().optional(),
  /** Only from a node of 0.7.0. */
  clock: z.string().optional(),
});

export interface ModuleHost {
  /** A request of the node's owner. */
  readonly call: RequestContext;
  /** By the volume's local name. */
  volume(name: string): Promise<FileServer<object, unknown>>;
  placesOf(volume: string): string[];
  /** Whether the policies let that node exchange the volume. Throws unless the module is installed, and they let it read that. */
  mayHave(node: string, volume: string, module: string): Promise<boolean>;
  /** Whether the member meets the level that the share requires. */
  isAttested(share: string, member: Key): boolean;
  module(name: string): Promise<Module>;
}

/** Asks other holders of a volume for modules, and answers them. A module that no shared recipe names stays private. */
export class SharedModules implements MeshPart {
  constructor(readonly mesh: RunningMesh, readonly host: ModuleHost) {}

  /** `output` is the path of a recipe's output on this node. */
  async find(output: string, name: string): Promise<Offer[]> {
    const { kept, settings } = this.mesh;
    for (const [volume, copy] of Object.entries(settings.copies)) {
      const top = this.host.placesOf(copy.name).find((place) => output.startsWith(`${place}/`));
      const shared = kept.membership.volumes.get(volume);
      if (top === undefined || !shared) continue;
      const asked = { volume, recipe: output.slice(top.length + 1).split("/"), name, wantsBytes: false };
      // Nodes without libp2p know no such stream.
      const holders = [...new Set([shared.sharer, ...shared.holders])].filter((key) => {
        const peer = this.mesh.peer(key);
        return peer !== undefined && peer.way !== "away";
      }).slice(0, ASKED_MAX);
      while (holders.length > 0) {
        const round = await Promise.allSettled(
          holders.splice(0, ASKED_AT_ONCE).map((key) => this.#offer(key, asked)),
        );
        const offers = round.flatMap((one) => one.status === "fulfilled" ? [one.value] : []);
        if (offers.length > 0) return offers;
      }
    }
    return [];
  }

  take({ kind, duplex }: PeerStream, member: Member): boolean {
    if (kind !== "module") return false;
    const stream = new FrameStream(duplex, FRAME_BYTES_MAX);
    // A refusal looks like a module that is not there.
    this.#answer(stream, member).catch(() => {}).finally(() => stream.close());
    return true;
  }

  async #offer(key: Key, asked: Question): Promise<Offer> {
    const { hash } = await this.#ask(key, asked, AbortSignal.timeout(ASK_MS));
    return {
      node: this.mesh.nameOf(key),
      hash,
      download: (signal) => this.#ask(key, { ...asked, wantsBytes: true }, signal),
    };
  }

  async #ask(key: Key, asked: Question, signal: AbortSignal) {
    const stream = new FrameStream(await this.mesh.connect(key, "module", signal), FRAME_BYTES_MAX);
    const next = async () =>
      (await stream.next(AbortSignal.any([signal, AbortSignal.timeout(PIECE_MS)]))).payload;
    try {
      await stream.send(FRAME.ask, jsonBytes(asked));
      const { hash, size, manifest, clock } = answer.parse(jsonOf(await next()));
      const pieces: Uint8Array[] = [];
      for (let left = asked.wantsBytes ? size : 0; left > 0; left -= PIECE_BYTES) {
        pieces.push(await next());
        if (pieces.at(-1)!.byteLength === Math.min(left, PIECE_BYTES)) continue;
        throw new NineError(
          "EPROTO",
          `${this.mesh.nameOf(key)} sent a piece of the module with a wrong length`,
        );
      }
      return { hash, manifest: manifest && joinClock(manifest, clock), bytes: concatenate(pieces) };
    } finally {
      stream.close();
    }
  }

  async #answer(stream: FrameStream, member: Member): Promise<void> {
    const { mesh, host } = this;
    const { payload } = await stream.next(AbortSignal.timeout(ASK_MS));
    const { volume, recipe, name, wantsBytes } = question.parse(jsonOf(payload));
    const shared = mesh.kept.membership.volumes.get(volume);
    const local = mesh.settings.copies[volume]?.name;
    if (!host.isAttested(volume, member.key)) return;
    if (!shared || !local || !accessTo(shared, member) || !await host.mayHave(member.name, local, name)) {
      return;
    }
    const { stages } = parseRecipe(await this.#readRecipe(local, recipe), "the recipe");
    if (!stages.some((stage) => stage.name === name)) return;
    const { hash, size, path } = await host.module(name);
    const manifest = await ignoreErrno(["ENOENT"], Deno.readTextFile(join(dirname(path), "manifest.yaml")));
    await stream.send(FRAME.offer, jsonBytes({ hash, size, manifest }));
    if (!wantsBytes) return;
    const bytes = await Deno.readFile(path);
    for (let at = 0; at < bytes.byteLength; at += PIECE_BYTES) {
      await stream.send(FRAME.piece, bytes.subarray(at, at + PIECE_BYTES));
    }
  }

  async #readRecipe(volume: string, output: readonly string[]): Promise<Uint8Array> {
    const files = await this.host.volume(volume);
    const call = { user: this.host.call.user, signal: AbortSignal.timeout(ASK_MS) };
    let node = await files.attach("", call);
    for (const name of output.with(-1, recipeName(output.at(-1)!) ?? "")) {
      if (!(files.qid(node).type & Qt.DIR)) throw new NineError("ENOTDIR", `${name} is in no directory`);
      node = await files.walk(node, name, call);
    }
    if (files.qid(node).type & (Qt.DIR | Qt.SYMLINK)) throw new NineError("EINVAL", "The recipe is no file");
    const handle = await files.open?.(node, O.RDONLY, call);
    try {
      const bytes = new Uint8Array(RECIPE_BYTES_MAX);
      for (let at = 0;;) {
        const read = at < bytes.byteLength
          ? await files.read!(node, handle, at, bytes.subarray(at), call)
          : 0;
        if (typeof read !== "number") bytes.set(read, at);
        const count = typeof read === "number" ? read : read.byteLength;
        if (count === 0) return bytes.subarray(0, at);
        at += count;
      }
    } finally {
      await files.close?.(node, handle, call);
    }
  }
}

function jsonBytes(value: unknown): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(value));
}

function jsonOf(bytes: Uint8Array): unknown {
  return JSON.parse(new TextDecoder().decode(bytes));
}
