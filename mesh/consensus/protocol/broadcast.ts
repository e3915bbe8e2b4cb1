import { NineError } from "../../../os/mod.ts";
import { type Block, blockFault } from "../dag/mod.ts";
import { type Certificate, isCertificate } from "../finality/mod.ts";
import { payloadOf } from "../ledger/mod.ts";
import type { Announcement } from "./messages.ts";
import { AMONG_ALL } from "./placement.ts";
import { votersOfTerm } from "./sealed.ts";
import type { Store } from "./store.ts";
import type { Host } from "./types.ts";

/** A block with a longer payload may not fit a message of gossip. Comparisons spread it. */
const GOSSIPED_LENGTH_MAX = 96 * 1024;
/** Gossip is often slower than the votes, so final blocks and heights are still forwarded, up to this far back. */
const LATE_MAX = 256;
const FORWARDED_MAX = 4096;

/** A replica's side of gossipsub: it chooses the news to publish, and checks the announcements of others. */
export class Broadcast {
  readonly #host: Host;
  readonly #store: Store;
  placement = AMONG_ALL;
  /** Some member is no peer, so pushing to the peers does not reach all. */
  isSparse = false;
  /** The ids of the blocks and the heights that have been in gossip here, the oldest first. */
  readonly #forwarded = new Set<string | number>();
  /** The highest height that gossip has proven final. */
  provenHeight = -1;

  constructor(host: Host, store: Store) {
    this.#host = host;
    this.#store = store;
  }

  /** The era has changed. */
  restart(): void {
    this.#forwarded.clear();
    this.provenHeight = -1;
  }

  /** Publishes a new block if that falls to this node. Returns false if gossip cannot carry it. */
  offerBlock(block: Block): boolean {
    if (block.payload.length > GOSSIPED_LENGTH_MAX) return false;
    if (this.#publishes(block.author, block.id)) {
      this.#store.output.publish.push({ kind: "blocks", era: this.#store.era.id, blocks: [block] });
    }
    return true;
  }

  /** Publishes a new certificate if that falls to this node. Of the voters it falls to the checkpoint's proposer. */
  offerCertificate(certificate: Certificate): void {
    if (!this.#publishes(certificate.checkpoint.by, certificate.checkpoint.height)) return;
    this.#store.output.publish.push({
      kind: "checkpoints",
      era: this.#store.era.id,
      certificates: [certificate],
    });
  }

  /**
   * Passes the announcement's valid items to `take`, which returns whether it has use for one. Returns whether to forward the
   * announcement: all its items must be valid and of use, and one must be new to gossip. Throws EPROTO for a forged item.
   */
  check(announcement: Announcement, take: (item: Block | Certificate) => boolean): boolean {
    if (announcement.era !== this.#store.era.id || !this.#store.hasEra) return false;
    const items: readonly (Block | Certificate)[] = announcement.kind === "blocks"
      ? announcement.blocks
      : announcement.certificates;
    const fresh = items.filter((item) => this.#isFresh(item));
    if (fresh.length === 0) return false;
    const valid = items.filter((item) => "checkpoint" in item ? this.#isProven(item) : this.#isValid(item));
    const isWhole = valid.length === items.length;
    // Noted first, so that a bypass does not publish them again.
    if (isWhole) { for (const item of fresh) this.#note(nameOf(item)); }
    return valid.filter(take).length === items.length;
  }

  /** A node with a bypass publishes all news, as the author's gossip may end at relays. */
  #publishes(author: string, name: string | number): boolean {
    const { bypasses } = this.placement;
    if (!this.isSparse || author !== this.#host.identity.key && bypasses.size === 0) return false;
    if (this.#forwarded.has(name)) return false;
    this.#note(name);
    return true;
  }

  #isFresh(item: Block | Certificate): boolean {
    const { height, ledger } = this.#store.sealed;
    if (this.#forwarded.has(nameOf(item))) return false;
    return "checkpoint" in item
      ? item.checkpoint.height > height - LATE_MAX
      : item.number > (ledger.get("chains", item.key)?.sealed ?? 0) - LATE_MAX;
  }

  /** False for an author that is no member here: the member that forwarded the block may know better. */
  #isValid(block: Block): boolean {
    checkBlock(block, this.#store.era.id, this.#host);
    return this.#host.standing(block.author) === "member";
  }

  /** False if this node does not know the voters of that height. */
  #isProven(certificate: Certificate): boolean {
    const { sealed } = this.#store;
    const { term, height } = certificate.checkpoint;
    const voters = votersOfTerm(sealed, term);
    if (!voters || height > (sealed.terms[term]?.checkpoint.height ?? Infinity)) return false;
    if (!isCertificate(certificate, voters, sealed.era.id, this.#host.rules.crypto)) {
      throw new NineError("EPROTO", `Checkpoint ${height} is not signed by its voters`);
    }
    this.provenHeight = Math.max(this.provenHeight, height);
    return true;
  }

  #note(name: string | number): void {
    this.#forwarded.add(name);
    if (this.#forwarded.size > FORWARDED_MAX) this.#forwarded.delete(this.#forwarded.values().next().value!);
  }
}

/** Throws EPROTO for a block that no honest node passes on. */
export function checkBlock(block: Block, era: string, host: Host): void {
  const fault = blockFault(block, era, host.rules.crypto) ??
    (payloadOf(block) ? undefined : "holds changes that this version cannot read");
  if (fault) throw new NineError("EPROTO", `A block ${fault}`);
}

function nameOf(item: Block | Certificate): string | number {
  return "checkpoint" in item ? item.checkpoint.height : item.id;
}
