import { backOffMs } from "../../../os/mod.ts";
import { NineError } from "../../../os/mod.ts";
import { type Block, type Ref, refOf } from "../dag/mod.ts";
import { type Certificate, isSignedVote, maySign, type Vote, votesOf } from "../finality/mod.ts";
import { Broadcast, checkBlock } from "./broadcast.ts";
import { type Announcement, ITEMS_MAX, type Message, type Of, PART_LENGTH } from "./messages.ts";
import type { Placement } from "./placement.ts";
import { proofAfter, type Sealed, startOf } from "./sealed.ts";
import type { Store } from "./store.ts";
import { Transfers } from "./transfers.ts";
import type { Entry, Host } from "./types.ts";

const REPEAT_MS_MIN = 1000;
const REPEAT_MS_MAX = 60_000;
/** The delay of `hello` after a sign that gossip has lost something. Messages that only overtook each other arrive meanwhile. */
const HURRY_MS = 100;
/** The most votes of one peer that wait for a step. */
const INBOX_MAX = 1024;
/** Each key leaves a row in the ledger. */
const KEYS_PER_MEMBER_MAX = 1024;

export interface GossipListener {
  onState(sealed: Sealed): void;
  onEquivocation(a: Block, b: Block): void;
}

/**
 * A replica's messages to and from its peers. New blocks and votes are pushed once, and `Broadcast` takes blocks and
 * certificates to the members that are no peers. Lost ones are found by `hello`, which goes to each new peer, to all a
 * second after the last change, and with back-off while something is not final.
 */
export class Gossip {
  readonly #host: Host;
  readonly #store: Store;
  readonly #listener: GossipListener;
  readonly transfers: Transfers;
  readonly #broadcast: Broadcast;
  readonly peers = new Set<string>();
  /** Each peer's height at its first `hello` since the start, and when that came. */
  readonly heard = new Map<string, { readonly height: number; readonly at: number }>();
  #inbox: { readonly peer: string; readonly vote: Vote }[] = [];
  readonly #asked = new Set<string>();
  #isBehind = false;
  #repeats = 0;
  #repeatAt = Infinity;
  /** When to ask the peers, if the node is still at this height although gossip has proven a later one. */
  #lag = { height: -1, askAt: Infinity };

  constructor(host: Host, store: Store, listener: GossipListener) {
    this.#host = host;
    this.#store = store;
    this.#listener = listener;
    this.#broadcast = new Broadcast(host, store);
    this.transfers = new Transfers(host);
    this.transfers.remember(store.sealed.ledger);
  }

  get placement(): Placement {
    return this.#broadcast.placement;
  }

  set placement(placement: Placement) {
    this.#broadcast.placement = placement;
    this.#peersChanged();
  }

  met(peer: string): void {
    this.transfers.lost(peer);
    this.#store.supports.met(peer);
    this.peers.add(peer);
    this.#peersChanged();
    this.#asked.clear();
    this.#hello(peer, true);
    this.stir();
  }

  lost(peer: string): void {
    this.transfers.lost(peer);
    this.#store.dropMessagesTo(peer);
    this.#store.supports.lost(peer);
    this.peers.delete(peer);
    this.#peersChanged();
  }

  /** The era has changed, so the peers' earlier messages are void. */
  restart(): void {
    this.#inbox = [];
    this.heard.clear();
    this.#broadcast.restart();
    for (const peer of this.peers) this.met(peer);
  }

  /** Something is new, so `hello` is repeated soon. */
  stir(): void {
    this.#repeats = 0;
    this.#repeatAt = Math.min(this.#repeatAt, this.#host.now() + REPEAT_MS_MIN);
  }

  /** Repeats `hello` if that is due. Returns when it is due next. */
  repeat(now: number): number {
    if (this.peers.size === 0) return Infinity;
    const dueAt = Math.min(this.#repeatAt, this.#lagAskAt(now));
    if (now < dueAt) return dueAt;
    this.#lag.askAt = Infinity;
    const { dag, deciding, hasEra, supports } = this.#store;
    const isOpen = !hasEra || !dag.isEmpty || deciding.votes.length > 0 || this.#isBehind ||
      this.#asked.size > 0 || this.#broadcast.provenHeight > this.#height;
    this.#isBehind = false;
    this.#asked.clear();
    this.#inbox = this.#inbox.filter(({ vote }) => vote.height <= deciding.height + 1);
    for (const peer of this.peers) this.#hello(peer, isOpen);
    const pauseMs = backOffMs({ firstMs: REPEAT_MS_MIN, lastMs: REPEAT_MS_MAX }, ++this.#repeats + 1);
    this.#repeatAt = isOpen ? now + pauseMs : Infinity;
    if (this.peers.values().some((peer) => supports.hasNewsFor(peer))) this.#hurry();
    return this.#repeatAt;
  }

  /** The checked votes that came for the height that is being decided. */
  takeVotes(): Vote[] {
    const { height, voters } = this.#store.deciding;
    const votes: Vote[] = [];
    for (const { vote } of this.#inbox) if (vote.height === height && maySign(voters, vote)) votes.push(vote);
    if (this.#inbox.length > 0) this.#inbox = this.#inbox.filter(({ vote }) => vote.height > height);
    return votes;
  }

  sendBlock(block: Block): void {
    const message = { kind: "blocks", era: this.#store.era.id, blocks: [block] } as const;
    for (const peer of this.peers) this.#send(peer, message);
    this.#broadcast.offerBlock(block);
    this.stir();
  }

  /** Tells of a height that has become final here. The voters have the votes already. */
  sendCertificate(certificate: Certificate, isVoter: (member: string) => boolean): void {
    const { bypasses } = this.placement;
    const tellsAll = isVoter(this.#host.identity.key);
    if (tellsAll || bypasses.size > 0) {
      const votes = votesOf(certificate, this.#host.rules.crypto);
      this.sendVotes(votes, (peer) => !isVoter(peer) && (tellsAll || bypasses.has(peer)));
    }
    this.#broadcast.offerCertificate(certificate);
  }

  sendVotes(all: readonly Vote[], isFor: (peer: string) => boolean): void {
    // A certificate must not be cut in two, so many votes go round by round.
    const groups = all.length <= ITEMS_MAX ? [all] : Map.groupBy(all, ({ round }) => round).values();
    for (const votes of groups) {
      const message = { kind: "votes", era: this.#store.era.id, votes } as const;
      for (const peer of this.peers) if (isFor(peer)) this.#send(peer, message);
    }
  }

  /** Throws EPROTO for what no honest node sends, and ENOBUFS for too much. */
  receive(peer: string, message: Message): void {
    const { era, hasEra, sealed } = this.#store;
    if (message.era !== era.id) return;
    if (message.kind === "hello") return this.#takeHello(peer, message);
    if (message.kind === "part") return this.#takePart(peer, message);
    if (!hasEra) return;
    if (message.kind === "votes") return this.#takeVotes(peer, message.votes);
    if (message.kind === "blocks") return this.#takeBlocks(peer, message.blocks);
    if (message.kind === "want") return this.#giveBlocks(peer, message);
    const part = this.transfers.serve(peer, message, sealed);
    if (part) this.#send(peer, part);
  }

  /** Takes a message of gossipsub. Returns whether to forward it. Throws EPROTO for a forged one. */
  hear(from: string, announcement: Announcement): boolean {
    const { dag, deciding } = this.#store;
    return this.#broadcast.check(announcement, (item) => {
      if ("checkpoint" in item) {
        // Without room the node falls behind, and fetches the state.
        if (item.checkpoint.height < deciding.height || this.#inbox.length >= INBOX_MAX) return true;
        for (const vote of votesOf(item, this.#host.rules.crypto)) {
          if (!this.#has(vote)) this.#addVote(from, vote);
        }
      } else if (dag.lacks(item)) {
        if (!this.#hasRoomFor(item)) return false;
        this.#addBlock(from, item, item.author);
      }
      return true;
    });
  }

  #peersChanged(): void {
    this.#broadcast.isSparse = this.placement.keepers.some((member) => !this.peers.has(member));
  }

  /** There is news that gossip does not carry, so it has to travel from peer to peer. */
  #hurry(): void {
    if (this.#broadcast.isSparse) this.#repeatAt = Math.min(this.#repeatAt, this.#host.now() + HURRY_MS);
  }

  #lagAskAt(now: number): number {
    if (this.#broadcast.provenHeight <= this.#height) return Infinity;
    if (this.#lag.height !== this.#height) this.#lag = { height: this.#height, askAt: now + HURRY_MS };
    return this.#lag.askAt;
  }

  #hello(peer: string, asks: boolean): void {
    const { era, hasEra, dag, deciding, supports } = this.#store;
    if (hasEra && deciding.votes.length > 0) this.sendVotes(deciding.votes, (other) => other === peer);
    const tips = hasEra ? dag.tips.slice(0, ITEMS_MAX).map(refOf) : [];
    this.#send(peer, {
      kind: "hello",
      era: era.id,
      height: this.#height,
      state: this.#state,
      tips,
      asks,
      support: supports.own,
      others: supports.takeNewsFor(peer),
    });
  }

  #takeHello(peer: string, { height, state, tips, asks, support, others = [] }: Of<"hello">): void {
    const { supports } = this.#store;
    this.#keepSupport(supports.hear(peer, support));
    for (const { member, ...said } of others) this.#keepSupport(supports.hearOf(member, said));
    const first = this.heard.get(peer);
    if (!first || height < first.height) this.heard.set(peer, { height, at: this.#host.now() });
    if (asks || height < this.#height) this.#hello(peer, false);
    if (height > this.#height) return this.#fetch(peer);
    if (height < 0) return;
    if (height === this.#height && state !== this.#state) {
      throw new NineError(
        "EPROTO",
        `It has another state at height ${height}: lux9 mesh voters --reset chooses one`,
      );
    }
    this.#want(peer, tips);
  }

  #keepSupport(entry: Entry | undefined): void {
    if (!entry) return;
    this.#store.output.write.push(entry);
    this.#hurry();
  }

  #takeVotes(peer: string, votes: readonly Vote[]): void {
    const { deciding, era } = this.#store;
    for (const vote of votes) {
      if (vote.height < deciding.height) continue;
      if (vote.checkpoint) this.#want(peer, vote.checkpoint.tips);
      if (this.#has(vote)) continue;
      if (
        this.#inbox.length >= INBOX_MAX &&
        this.#inbox.filter((held) => held.peer === peer).length >= INBOX_MAX
      ) {
        throw new NineError("ENOBUFS", `It sends more than ${INBOX_MAX} votes at once`);
      }
      if (!isSignedVote(vote, era.id, this.#host.rules.crypto)) {
        throw new NineError("EPROTO", "A vote is forged");
      }
      this.#addVote(peer, vote);
      if (vote.height > deciding.height + 2) this.#fetch(peer);
    }
  }

  #has(vote: Vote): boolean {
    return this.#holds(vote) || this.#inbox.some((held) => held.vote.signature === vote.signature);
  }

  #addVote(peer: string, vote: Vote): void {
    this.#checkOwn(vote);
    this.#inbox.push({ peer, vote });
    this.stir();
  }

  #takeBlocks(peer: string, blocks: readonly Block[]): void {
    const store = this.#store;
    for (const block of blocks) {
      if (!store.dag.lacks(block)) continue;
      const account = this.#accountOf(block, peer);
      checkBlock(block, store.era.id, this.#host);
      this.#addBlock(peer, block, account);
      // A block that does not come from its author was asked for, so gossip has not brought it.
      const isPushed = block.author === peer || this.placement.bypasses.has(peer);
      if (!this.#broadcast.offerBlock(block) || !isPushed) this.#hurry();
    }
    this.#want(peer, blocks);
  }

  #addBlock(from: string, block: Block, account: string): void {
    const store = this.#store;
    if (block.key === store.outbox.signer.key) store.forgetKey();
    const twin = store.addBlock(block, account);
    if (twin) this.#listener.onEquivocation(twin, block);
    for (const peer of this.placement.bypasses) {
      if (peer === from || peer === block.author || !this.peers.has(peer)) continue;
      this.#send(peer, { kind: "blocks", era: store.era.id, blocks: [block] });
    }
    this.stir();
  }

  #hasRoomFor({ author, number }: Block): boolean {
    const { dag, sealed } = this.#store;
    return (number > 1 || sealed.ledger.count("counters", author) < KEYS_PER_MEMBER_MAX) &&
      dag.hasRoom(author);
  }

  /**
   * The account whose allowance a block uses. Honest blocks can rest on those of a liar or of a member that was just
   * removed, so a peer has a second allowance for the blocks that it passes on.
   */
  #accountOf(block: Block, peer: string): string {
    const { author } = block;
    const { dag, sealed } = this.#store;
    const standing = this.#host.standing(author);
    if (standing === undefined || standing === "removed" && author === peer) {
      throw new NineError("EPROTO", `A block is from ${author.slice(0, 8)}, who is no member`);
    }
    if (standing === "member" && this.#hasRoomFor(block)) return author;
    if (author !== peer && dag.hasRoom(`via ${peer}`)) return `via ${peer}`;
    throw new NineError(
      "ENOBUFS",
      `${sealed.ledger.nameOf(author)} has too many keys, or blocks that are not final`,
    );
  }

  #want(peer: string, wanted: readonly Ref[]): void {
    const { dag, era } = this.#store;
    const refs = dag.missing(wanted).filter(({ id }) => !this.#asked.has(peer + id)).slice(0, ITEMS_MAX);
    if (refs.length === 0) return;
    for (const { id } of refs) this.#asked.add(peer + id);
    const numbers = [...dag.numbers()].slice(0, ITEMS_MAX);
    this.#send(peer, { kind: "want", era: era.id, height: this.#height, refs, numbers });
    this.stir();
  }

  #giveBlocks(peer: string, { era, height, refs, numbers }: Of<"want">): void {
    const blocks: Block[] = [];
    let length = 0;
    const { dag } = this.#store;
    const has = new Map(numbers);
    // Later blocks of the same keys go along, so that a change does not arrive without its withdrawal.
    const later = dag.tips.filter(({ key, number }) =>
      number > (has.get(key) ?? 0) && refs.some((ref) => ref.key === key)
    );
    for (const block of dag.past([...refs, ...later], has)) {
      length += block.payload.length;
      if (blocks.unshift(block) === ITEMS_MAX || length >= PART_LENGTH) break;
    }
    if (blocks.length > 0) this.#send(peer, { kind: "blocks", era, blocks });
    if (height < this.#height) this.#hello(peer, false);
  }

  #fetch(peer: string): void {
    const { era, hasEra, sealed } = this.#store;
    this.#isBehind = true;
    this.stir();
    if (!this.transfers.begin(peer, hasEra ? sealed : startOf(era, sealed.ledger))) return;
    this.#send(peer, { kind: "fetch", era: era.id, height: this.#height, state: this.#state });
  }

  #takePart(peer: string, part: Of<"part">): void {
    const taken = this.transfers.take(peer, part);
    if (taken === "more") return this.#send(peer, { kind: "more", era: part.era });
    if (!taken || taken.height <= this.#height) return;
    for (const certificate of proofAfter(taken, this.#height)) {
      for (const vote of votesOf(certificate, this.#host.rules.crypto)) this.#checkOwn(vote);
    }
    this.#listener.onState(taken);
    this.#hello(peer, true);
    if (taken.height > this.#broadcast.provenHeight || this.placement.bypasses.size > 0) this.#hurry();
  }

  /** A vote of this node's key that the journal lacks shows that the home was rolled back. */
  #checkOwn(vote: Vote): void {
    if (vote.key === this.#store.outbox.signer.key && !this.#holds(vote)) this.#store.forgetKey();
  }

  #holds({ member, height, round, kind, value }: Vote): boolean {
    const { deciding } = this.#store;
    return height === deciding.height &&
      deciding.votes.some((v) =>
        v.member === member && v.round === round && v.kind === kind && v.value === value
      );
  }

  get #height(): number {
    return this.#store.hasEra ? this.#store.sealed.height : -1;
  }

  get #state(): string {
    return this.#store.sealed.ledger.hash(this.#host.rules.crypto);
  }

  #send(peer: string, message: Message): void {
    this.#store.output.send.push([peer, message]);
  }
}
