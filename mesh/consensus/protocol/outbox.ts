import {
  type Block,
  endorsementText,
  PARENTS_MAX,
  type Ref,
  refOf,
  signBlock,
  type Signer,
} from "../dag/mod.ts";
import { type Change, type Ledger, payloadOf, type Refusal } from "../ledger/mod.ts";
import type { Host, KeyEntry, Settled } from "./types.ts";

/** A block takes no further change once it has this many characters. The largest change still fits then. */
const FULL_LENGTH = 64 * 1024;
const UNKNOWN: Refusal = {
  code: "EIO",
  reason: "Another copy of this data directory has used its key: look whether the change was made",
};

/** Whether a client acts on the change's answer. Such a change is withdrawn if no client receives the answer. */
export function isConditional(change: Change): boolean {
  return change.kind === "take" || change.kind === "nominate" ||
    change.kind === "mark" && change.drop !== undefined ||
    change.kind === "write" && (change.ifVersion !== undefined || change.ifHeld !== undefined);
}

/** This node's changes until they are final, and the key that signs them. */
export class Outbox {
  readonly #host: Host;
  /** In no block yet. */
  readonly queue: Change[] = [];
  #blocks: Block[] = [];
  #inBlocks = 0;
  #key: KeyEntry | undefined;
  #signer: Signer | undefined;
  #endorsement = "";

  constructor(host: Host) {
    this.#host = host;
  }

  get key(): KeyEntry | undefined {
    return this.#key;
  }

  get signer(): Signer {
    return this.#signer!;
  }

  /** How many changes are not final. */
  get size(): number {
    return this.queue.length + this.#inBlocks;
  }

  get changes(): Change[] {
    return [...this.#blocks.flatMap((block) => payloadOf(block)!.changes), ...this.queue];
  }

  use(key: KeyEntry): void {
    this.#key = key;
    this.#signer = this.#host.signerOf(key.secret);
    this.#endorsement = this.#host.identity.sign(endorsementText(this.#signer.key));
  }

  /** Whether the ledger knows more of the key than the journal does, or has convicted it. */
  isOutdatedBy(ledger: Ledger): boolean {
    const chain = ledger.get("chains", this.signer.key);
    const last = this.#key!.last;
    if (!chain) return false;
    return chain.hasLied || !last || chain.sealed > last.number ||
      chain.sealed === last.number && chain.id !== last.id;
  }

  /** Signs a block with the first changes of the queue. */
  cut(era: string, tips: readonly Ref[]): Block {
    const { signer } = this;
    const { last } = this.#key!;
    const texts: string[] = [];
    for (let length = 0; length < FULL_LENGTH && texts.length < this.queue.length;) {
      texts.push(JSON.stringify(this.queue[texts.length]));
      length += texts.at(-1)!.length;
    }
    this.queue.splice(0, texts.length);
    const number = (last?.number ?? 0) + 1;
    const seen = (this.#blocks.find(({ key }) => key === signer.key)?.number ?? number) - 1;
    const others = tips.filter(({ id }) => id !== last?.id).slice(0, PARENTS_MAX - 1).map(refOf);
    const fields = {
      author: this.#host.identity.key,
      endorsement: this.#endorsement,
      number,
      parents: last ? [last, ...others] : others,
      payload: `{"seen":${seen},"changes":[${texts.join()}]}`,
    };
    return this.track(signBlock(fields, era, signer, this.#host.rules.crypto));
  }

  /** Takes a block that this node has signed. */
  track(block: Block): Block {
    this.#blocks.push(block);
    this.#inBlocks += payloadOf(block)!.changes.length;
    if (block.key === this.signer.key) this.#key = { ...this.#key!, last: refOf(block) };
    return block;
  }

  /** Reports the outcomes of the changes that a final ledger covers. */
  settle(ledger: Ledger, settled: Settled[]): void {
    const blocks = this.#blocks;
    this.#blocks = blocks.filter((block) => {
      const chain = ledger.get("chains", block.key);
      if (!chain || block.number > chain.sealed) return true;
      const isApplied = block.number <= chain.applied && blocks.some(({ id }) => id === chain.id);
      for (const { id } of payloadOf(block)!.changes) {
        this.#inBlocks--;
        settled.push({
          change: id,
          refusal: isApplied ? chain.refused.find(({ change }) => change === id) : UNKNOWN,
        });
      }
      return false;
    });
  }

  /** Blocks belong to their era. In a new one their changes are written anew, except those about voters. */
  requeue(settled: Settled[]): void {
    const { changes } = this;
    this.#blocks = [];
    this.#inBlocks = this.queue.length = 0;
    for (const change of changes) {
      if (!["nominate", "dismiss", "enlist", "expire"].includes(change.kind)) this.queue.push(change);
      else settled.push({ change: change.id, refusal: { code: "ESTALE", reason: "A new era has begun" } });
    }
  }
}
