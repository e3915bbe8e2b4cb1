import { headerOf, type Ordered, type Signer } from "../dag/mod.ts";
import { type Event, quorumOf, signVote, step } from "../finality/mod.ts";
import {
  applyChange,
  beginEra,
  type Change,
  forbidden,
  isNominated,
  keepersOf,
  type Ledger,
  payloadOf,
  type Refusal,
  RULE_SET,
  ruleSetInForce,
  type Unnamed,
} from "../ledger/mod.ts";
import { Gossip } from "./gossip.ts";
import type { Announcement, Message } from "./messages.ts";
import { isConditional } from "./outbox.ts";
import type { Placement } from "./placement.ts";
import { advanced, type Sealed, startOf } from "./sealed.ts";
import { OWN, Store } from "./store.ts";
import type { DrawnBlock, Entry, Era, Host, Output } from "./types.ts";

/** Of this node's changes that are not final. */
const PENDING_MAX = 1024;
/** A single voter that has forgotten gives further members this long to tell of a later checkpoint. */
const SINGLE_VOTER_WAIT_MS = 3000;
const DRAWN_MAX = 64;

/** One node's replica of `/agreed`. Pass it events, then call `drain` and carry out its output. */
export class Replica {
  readonly #host: Host;
  readonly #store: Store;
  readonly #gossip: Gossip;
  readonly #accused = new Set<string>();
  readonly #drawn: DrawnBlock[] = [];
  #eraId = "";
  #isMembershipNew = true;
  /** The cause of the node's last `enlist`. */
  #enlistedFor = "";
  #quorumSince: number | undefined;
  #wake = Infinity;

  constructor(host: Host, journal: Iterable<Entry>) {
    this.#host = host;
    this.#store = new Store(host, journal);
    this.#gossip = new Gossip(host, this.#store, {
      onState: (sealed) => this.#seal(sealed),
      onEquivocation: (a, b) =>
        this.#accuse(a.key, { kind: "equivocation", headers: [headerOf(a), headerOf(b)] }),
    });
    // The clients that waited for answers ended with the last process. Locks are not released: in a journal from a backup, the
    // change may have been answered since.
    const { changes } = this.#store.outbox;
    const withdrawn = new Set(changes.map((change) => change.kind === "withdraw" && change.change));
    for (const { id } of changes.filter(isConditional)) {
      if (!withdrawn.has(id)) this.#say({ kind: "withdraw", change: id });
    }
    this.membershipChanged();
  }

  get final(): Pick<Sealed, "era" | "height" | "ledger"> {
    return this.#store.sealed;
  }

  get provisional(): Ledger {
    return this.#store.provisional;
  }

  /** False while the node waits for the state of a new era. */
  get hasEra(): boolean {
    return this.#store.hasEra;
  }

  /** Whether to submit more. The rest of the allowance is for withdrawing and for a voter's duties. */
  get hasRoom(): boolean {
    return this.#store.outbox.size < PENDING_MAX && this.#store.dag.hasRoom(OWN, 0.75);
  }

  /** Whether the node is a voter and may sign now. */
  get isVoting(): boolean {
    return this.hasEra && this.#voterKey() !== undefined;
  }

  /** The last final blocks since the start, then the provisional ones, in order. */
  get blocks(): DrawnBlock[] {
    const { dag } = this.#store;
    return [...this.#drawn.slice(-DRAWN_MAX), ...dag.order(dag.tips)!.map((ordered) => drawn(ordered))];
  }

  /** Whether the member is this node or a peer. A node that does not vote reaches all that are there, through its peers. */
  reaches(member: string): boolean {
    const { peers, placement } = this.#gossip;
    const me = this.#host.identity.key;
    if (member === me || peers.has(member)) return true;
    const isVoter = this.final.ledger.voters.some((voter) => voter.member === me);
    return !isVoter && peers.size > 0 && placement.present.has(member);
  }

  /**
   * The obstacle to a rule set: members that are not known to support it, or else the change that
   * adopts it. Neither where it is in force.
   */
  latestRules(needed = RULE_SET): { readonly lacking: readonly string[]; readonly adoption?: Unnamed } {
    this.#bringMembers();
    const { provisional, context, supports } = this.#store;
    const members = keepersOf(provisional);
    const inForce = ruleSetInForce(provisional, context);
    const lacking = members.filter((member) => (supports.of(member)?.ruleSet ?? inForce) < needed);
    if (lacking.length > 0 || inForce >= needed) return { lacking };
    const adopt = members.map((member) => ({ member, ...supports.of(member)! }));
    return { lacking, adoption: { kind: "mark", adopt } };
  }

  /** The voters that can never sign with their seat's key again, if the others are too few to replace them. */
  get votersLostForGood(): string[] {
    const { voters } = this.final.ledger;
    const { provisional } = this;
    const lost = voters.filter(({ member, key }) => {
      const hasNewKey = provisional.voters.some((next) => next.member === member && next.key !== key);
      // Of one or two voters the identity signs. A voter that began an era has the identity as its key.
      return this.#host.standing(member) === "removed" || hasNewKey && voters.length > 2 && key !== member;
    });
    return voters.length - lost.length < quorumOf(voters.length) ? lost.map(({ member }) => member) : [];
  }

  /** To be called when the members that are there, the neighbours or the voters have changed. */
  place(placement: Placement): void {
    this.#gossip.placement = placement;
  }

  met(peer: string): void {
    this.#gossip.met(peer);
  }

  lost(peer: string): void {
    this.#gossip.lost(peer);
  }

  /** Throws EPROTO or ENOBUFS for a message that is refused; the replica goes on. */
  receive(peer: string, message: Message): void {
    this.#gossip.receive(peer, message);
  }

  /** Takes a message of gossipsub. Returns whether to forward it. Throws EPROTO for a forged one. */
  hear(from: string, announcement: Announcement): boolean {
    return this.#gossip.hear(from, announcement);
  }

  membershipChanged(): void {
    this.#isMembershipNew = true;
    const { era, hasEra, sealed } = this.#store;
    if (era.id === this.#eraId) return;
    this.#eraId = era.id;
    const ledger = hasEra ? undefined : beginEra(sealed.ledger, era.number, era.voter);
    if (ledger?.hash(this.#host.rules.crypto) === era.state) this.#seal(startOf(era, ledger));
    else this.#gossip.restart();
  }

  /** Begins an era with this node as its voter. `sign` puts it into the membership log. */
  reset(
    number: number,
    sign: (era: Omit<Era, "id">) => void,
    from: Pick<Sealed, "height" | "ledger"> = this.final,
  ): void {
    const voter = this.#host.identity.key;
    const ledger = beginEra(from.ledger, number, voter);
    sign({ number, height: from.height, state: ledger.hash(this.#host.rules.crypto), voter });
    if (!this.hasEra) this.#seal(startOf(this.#store.era, ledger));
    this.#store.newKey(true);
    this.membershipChanged();
  }

  /**
   * Shows a change at once, and has it ordered. Returns why not where the role forbids it, or where a plain change of files
   * cannot be made on what is known here. Everything else only the final order decides.
   */
  submit(change: Change): Refusal | undefined {
    const fault = this.forbids(change);
    if (fault) return fault;
    const store = this.#store;
    const { provisional, context } = store;
    const author = this.#host.identity.key;
    const { ledger, refusal } = applyChange(
      provisional,
      change,
      { author, key: store.outbox.signer.key },
      context,
    );
    if (refusal && ledger === provisional && "path" in change && !isConditional(change)) return refusal;
    store.outbox.queue.push(change);
    store.provisional = ledger;
  }

  /** Why a block of this node with that change would not count. */
  forbids(change: Change): Refusal | undefined {
    this.#bringMembers();
    return forbidden(this.provisional, change, this.#host.identity.key, this.#store.context);
  }

  /** Withdraws a conditional change. If a checkpoint already has it, its lock is released or its empty file removed. */
  withdraw(change: Change): void {
    const { id } = change;
    this.#say({ kind: "withdraw", change: id });
    if (change.kind === "take") this.#say({ kind: "release", name: change.name, holder: id });
    if (change.kind === "write" && change.ifVersion === 0 && change.data === "") {
      this.#say({ kind: "remove", path: change.path, base: id });
    }
  }

  /** A whole journal, to replace one that has grown long. */
  snapshot(): Entry[] {
    return this.#store.snapshot();
  }

  /** Does all that is due. Changes that were submitted since the last call share a block. */
  drain(): Output {
    const now = this.#host.now();
    this.#wake = Infinity;
    while (this.hasEra) {
      this.#doDuties(now);
      this.#cutBlocks();
      if (!this.#decide(now)) break;
      this.#wake = Infinity;
    }
    this.#wakeAt(this.#gossip.repeat(now));
    const output = this.#store.takeOutput();
    if (this.#wake < Infinity) output.wake = this.#wake;
    return output;
  }

  /** Writes the changes that a voter or nominee owes without a client's request. */
  #doDuties(now: number): void {
    const { sealed: { ledger, height }, deciding: { voters }, outbox, dag, leases, clockOffset } =
      this.#store;
    const me = this.#host.identity.key;
    const seat = voters.find(({ member }) => member === me);
    // A mesh that has never used /agreed writes nothing.
    if (height === 0 && dag.isEmpty && outbox.size === 0) return;
    if (seat || outbox.queue.length > 0) this.#bringMembers();
    if (seat ? seat.key !== outbox.signer.key : isNominated(ledger, me, height + 1)) {
      const cause = `${outbox.signer.key} ${seat?.key ?? ledger.get("nominees", me)}`;
      if (cause !== this.#enlistedFor) this.#say({ kind: "enlist" });
      this.#enlistedFor = cause;
    }
    const hasQuorum = seat && !leases.isEmpty &&
      voters.filter(({ member }) => this.reaches(member)).length >= quorumOf(voters.length);
    this.#quorumSince = hasQuorum ? this.#quorumSince ?? now + clockOffset : undefined;
    if (this.#quorumSince === undefined || !this.hasRoom) return;
    const due = leases.look(ledger, now + clockOffset, this.#quorumSince, (change) => this.#say(change));
    this.#wakeAt(due - clockOffset);
  }

  #cutBlocks(): void {
    const store = this.#store;
    while (store.outbox.queue.length > 0 && store.dag.hasRoom(OWN)) {
      // A withdrawal only takes effect in a block.
      if (store.outbox.queue.some(({ kind }) => kind === "withdraw")) store.provisional = undefined;
      const block = store.outbox.cut(store.era.id, store.dag.tips);
      store.addBlock(block, OWN);
      this.#gossip.sendBlock(block);
    }
  }

  /** Takes a step of finality. Returns whether there is more to do at once. */
  #decide(now: number): boolean {
    const store = this.#store;
    const gossip = this.#gossip;
    const votes = gossip.takeVotes();
    if (votes.length === 0 && store.deciding.votes.length === 0 && store.dag.isEmpty) return false;
    const { state, write, send, wake, final, lies } = step(store.deciding, {
      now,
      votes,
      voter: this.#voter(),
    });
    const isVoter = (peer: string) => state.voters.some(({ member }) => member === peer);
    store.deciding = state;
    if (send.length > 0) {
      gossip.sendVotes(send, isVoter);
      gossip.stir();
    }
    for (const lie of lies) this.#accuse(lie[0].key, { kind: "lie", votes: lie });
    const execution = final && store.check(final.checkpoint);
    if (!execution) {
      if (write.length > 0) store.output.write.push({ kind: "votes", votes: write });
      this.#wakeAt(wake ?? Infinity);
      return lies.length > 0;
    }
    // The certificate replaces the height's votes in the journal.
    gossip.sendCertificate(final, isVoter);
    for (const ordered of execution.order) this.#drawn.push(drawn(ordered, state.height));
    if (this.#drawn.length > 2 * DRAWN_MAX) this.#drawn.splice(0, this.#drawn.length - DRAWN_MAX);
    this.#seal(advanced(store.sealed, [final], execution.ledger));
    return true;
  }

  #voter(): Event["voter"] {
    const store = this.#store;
    const signer = this.#voterKey();
    const member = this.#host.identity.key;
    const { height } = store.deciding;
    return signer && {
      member,
      hasBlocks: () => !store.dag.isEmpty,
      reaches: (other) => this.reaches(other),
      propose: () => store.propose(),
      accepts: (checkpoint) => store.check(checkpoint) !== undefined,
      sign: (kind, round, checkpoint) =>
        signVote({ kind, height, round, checkpoint, member }, store.era.id, signer, this.#host.rules.crypto),
    };
  }

  /** The key to vote with, if the node may vote now. */
  #voterKey(): Signer | undefined {
    const { deciding: { voters }, sealed: { height, terms }, outbox } = this.#store;
    const { identity } = this.#host;
    const { heard } = this.#gossip;
    const seat = voters.find(({ member }) => member === identity.key);
    // After a start, other voters first tell whether they hold a vote that this node has forgotten.
    let told = 1;
    for (const { member } of voters) if ((heard.get(member)?.height ?? Infinity) <= height) told++;
    if (!seat || told < quorumOf(voters.length)) return undefined;
    if (seat.key === outbox.signer.key) return outbox.signer;
    if (voters.length > 1) return voters.length === 2 ? identity : undefined;
    if (outbox.key!.beganEra && terms.length === 0 || this.#host.isAlone()) return identity;
    const hellos = [...heard.values()];
    const ready = Math.min(...hellos.map(({ at }) => at)) + SINGLE_VOTER_WAIT_MS;
    if (this.#host.now() < ready) this.#wakeAt(ready);
    else if (hellos.every((hello) => hello.height <= height)) return identity;
  }

  #seal(next: Sealed): void {
    const isNewEra = next.era.id !== this.final.era.id;
    this.#store.seal(next);
    this.#gossip.transfers.remember(next.ledger);
    this.#gossip.stir();
    if (!isNewEra) return;
    this.#isMembershipNew = true;
    this.#gossip.restart();
  }

  #bringMembers(): void {
    if (!this.#isMembershipNew) return;
    this.#isMembershipNew = false;
    const groups = this.#host.operationsFor(this.final.ledger);
    // They go first: a newcomer's other changes rest on them.
    this.#store.outbox.queue.unshift(
      ...groups.map((operations): Change => ({ kind: "members", id: this.#host.newId(), operations })),
    );
    if (groups.length > 0) this.#store.provisional = undefined;
  }

  #accuse(key: string, proof: Unnamed): void {
    const chain = this.final.ledger.get("chains", key);
    // A key without a final block has no seat to lose, and the ledger finds its forks by itself.
    if (!chain || chain.hasLied || this.#accused.has(key)) return;
    this.#accused.add(key);
    const name = this.final.ledger.nameOf(chain.author);
    this.#store.output.troubles.push(
      `${name} has signed two messages that exclude each other: its key is dropped`,
    );
    this.#say(proof);
  }

  #say(change: Unnamed): void {
    this.#store.outbox.queue.push({ ...change, id: this.#host.newId() });
    this.#store.provisional = undefined;
  }

  #wakeAt(time: number): void {
    this.#wake = Math.min(this.#wake, time);
  }
}

function drawn({ block, isBlue }: Ordered, height?: number): DrawnBlock {
  const { id, author, number } = block;
  const parents = block.parents.map((parent) => parent.id);
  const changes = payloadOf(block)!.changes.length;
  return { id, author, number, parents, colour: isBlue ? "blue" : "red", height, changes };
}
