import { backOffMs } from "../../../os/mod.ts";
import { type Certificate, certificateOf } from "./certificate.ts";
import type { Checkpoint } from "./checkpoint.ts";
import { isLie, type Vote } from "./vote.ts";
import { quorumOf, type Voter } from "./voters.ts";

const ROUND_MS_MIN = 1000;
const ROUND_MS_MAX = 60_000;
/** A leader that leaves blocks out does so for at most this many heights. */
const HEIGHTS_PER_LEADER = 64;
/** Votes that are further ahead are dropped, unless they make a certificate. */
const ROUNDS_AHEAD_MAX = 8;

/** A node's state for the height that is being decided. */
export interface Height {
  readonly height: number;
  readonly voters: readonly Voter[];
  /** The index of the voter that leads round 1. */
  readonly first: number;
  readonly round: number;
  readonly votes: readonly Vote[];
  /** When the round's timer ends, ms. There is no timer while there is nothing to order. */
  readonly deadline: number | undefined;
}

/** Votes came, time passed or blocks came. */
export interface Event {
  /** By a steady clock, ms. */
  readonly now: number;
  /** Of this height's voters, with checked signatures. After a restart: the journal. */
  readonly votes: readonly Vote[];
  /** Absent where the node only listens. */
  readonly voter?: {
    readonly member: string;
    hasBlocks(): boolean;
    reaches(member: string): boolean;
    /** A new checkpoint over the node's tips. */
    propose(): Checkpoint;
    /** Whether all blocks of a checkpoint are here and give its state. */
    accepts(checkpoint: Checkpoint): boolean;
    sign(kind: Vote["kind"], round: number, checkpoint?: Checkpoint): Vote;
  } | undefined;
}

export interface Step {
  state: Height;
  /** Must be on disk before `send` leaves. */
  readonly write: Vote[];
  /** For all other voters. */
  readonly send: Vote[];
  /** When the next step is due without news, ms. */
  wake: number | undefined;
  /** The height is decided. */
  final: Certificate | undefined;
  readonly lies: [Vote, Vote][];
}

/** `lastBy` proposed the checkpoint before. */
export function startHeight(height: number, voters: readonly Voter[], lastBy: string | undefined): Height {
  const last = voters.findIndex(({ member }) => member === lastBy);
  const first = last < 0 || height % HEIGHTS_PER_LEADER === 0 ? last + 1 : last;
  return { height, voters, first, round: 1, votes: [], deadline: undefined };
}

/**
 * Simplex (Chan and Pass, https://eprint.iacr.org/2023/463) for one height. It leaves `state` as it is.
 *
 * 1. A voter signs one VOTE a round, never both SKIP and FINAL, and nothing for a round that it has left.
 * 2. It leaves a round only by a VOTE or SKIP certificate.
 * 3. The last round without a SKIP certificate binds all later ones to its checkpoint.
 */
export function step(state: Height, event: Event): Step {
  const out: Step = { state, write: [], send: [], wake: undefined, final: undefined, lies: [] };
  for (const vote of event.votes) take(out, vote, event.votes);
  for (;;) {
    const finals = certified(out.state, "FINAL");
    if (finals) {
      out.final = certificateOf(finals);
      return out;
    }
    if (!(vote(out, event) || leave(out, event) || skip(out, event))) return out;
  }
}

/** A liar can sign without end. Its further votes are kept only where they make a certificate. */
function take(out: Step, vote: Vote, batch: readonly Vote[]): void {
  const { state } = out;
  let isSurplus = vote.round > state.round + ROUNDS_AHEAD_MAX;
  for (const held of state.votes) {
    if (held.round !== vote.round || held.member !== vote.member) continue;
    if (isSame(held, vote)) return;
    if (isLie(held, vote)) out.lies.push([held, vote]);
    isSurplus ||= held.kind === vote.kind;
  }
  if (isSurplus) {
    const signers = [...state.votes, ...batch].filter((other) => isSame(other, vote));
    if (new Set(signers.map(({ member }) => member)).size < quorumOf(state.voters.length)) return;
  }
  out.state = { ...state, votes: [...state.votes, vote] };
}

function vote(out: Step, event: Event): boolean {
  const { state } = out;
  const { voter } = event;
  if (!voter || signed(state, voter.member, "VOTE")) return false;
  const leader = leaderOf(state);
  if (leader === voter.member) {
    if (state.votes.length === 0 && !voter.hasBlocks()) return false;
    const bound = certified(state, "VOTE", lastUnskipped(state))?.[0].checkpoint;
    if (bound && (awaitsFinal(state, event.now) || !voter.accepts(bound))) return false;
    out.send.push(...state.votes.filter(({ round }) => round < state.round));
    return sign(out, event, "VOTE", bound ?? voter.propose());
  }
  const proposal = signed(state, leader, "VOTE");
  // A proposal that its leader has given up is old: a change in it may have been withdrawn since.
  if (!proposal || signed(state, leader, "SKIP")) return false;
  return isJustified(state, proposal) && voter.accepts(proposal.checkpoint!) &&
    sign(out, event, "VOTE", proposal.checkpoint);
}

function leave(out: Step, event: Event): boolean {
  const { state } = out;
  const certificate = certified(state, "VOTE", state.round) ?? certified(state, "SKIP", state.round);
  if (!certificate) return false;
  const [{ checkpoint }] = certificate;
  out.write.push(...certificate.filter((vote) => !out.write.includes(vote)));
  if (checkpoint && event.voter && !hasEnded(state, event.voter.member)) {
    sign(out, event, "FINAL", checkpoint);
  }
  out.state = { ...out.state, round: state.round + 1, deadline: undefined };
  return true;
}

function skip(out: Step, event: Event): boolean {
  const { state } = out;
  const { voter, now } = event;
  if (!voter || hasEnded(state, voter.member) || state.votes.length === 0 && !voter.hasBlocks()) return false;
  const deadline = state.deadline ??
    now + backOffMs({ firstMs: ROUND_MS_MIN, lastMs: ROUND_MS_MAX }, state.round);
  const leader = leaderOf(state);
  // Only the first rounds end early: on a strangely cut network they would else follow each other without pause.
  const isAway = state.round <= state.voters.length && !voter.reaches(leader) && !awaitsFinal(state, now);
  if (now >= deadline || isAway || signed(state, leader, "SKIP")) return sign(out, event, "SKIP");
  if (state.deadline === undefined) out.state = { ...state, deadline };
  out.wake = awaitsFinal(out.state, now) ? deadline - ROUND_MS_MIN : deadline;
  return false;
}

function sign(out: Step, { voter }: Event, kind: Vote["kind"], checkpoint?: Checkpoint): true {
  const vote = voter!.sign(kind, out.state.round, checkpoint);
  out.state = { ...out.state, votes: [...out.state.votes, vote] };
  out.write.push(vote);
  out.send.push(vote);
  return true;
}

/** Nearly every height ends in round 1. The second leader gives the FINAL votes time to arrive, which saves a round of messages. */
function awaitsFinal({ round, deadline, votes }: Height, now: number): boolean {
  return round === 2 && (deadline === undefined || now < deadline - ROUND_MS_MIN) &&
    !votes.some(({ kind }) => kind === "SKIP");
}

function isJustified(state: Height, proposal: Vote): boolean {
  const bound = lastUnskipped(state);
  for (let round = Math.max(bound, 1); round < state.round; round++) {
    if (certified(state, "VOTE", round)?.[0].value === proposal.value) return true;
  }
  return bound === 0 && proposal.checkpoint!.by === proposal.member;
}

/** The last earlier round without a SKIP certificate; 0 where all have one. */
function lastUnskipped(state: Height): number {
  let round = state.round - 1;
  while (round > 0 && certified(state, "SKIP", round)) round--;
  return round;
}

/** The votes of a certificate of that round, or of any round. */
function certified({ votes, voters }: Height, kind: Vote["kind"], round?: number): Vote[] | undefined {
  const quorum = quorumOf(voters.length);
  for (const vote of votes) {
    if (vote.kind !== kind || round !== undefined && vote.round !== round) continue;
    let count = 0;
    for (const other of votes) if (isSame(other, vote)) count++;
    if (count >= quorum) return votes.filter((other) => isSame(other, vote));
  }
}

function isSame(a: Vote, b: Vote): boolean {
  return a.round === b.round && a.kind === b.kind && a.value === b.value;
}

function signed({ votes, round }: Height, member: string, kind: Vote["kind"]): Vote | undefined {
  return votes.find((vote) => vote.round === round && vote.kind === kind && vote.member === member);
}

function hasEnded(state: Height, member: string): boolean {
  return (signed(state, member, "SKIP") ?? signed(state, member, "FINAL")) !== undefined;
}

function leaderOf({ voters, first, round }: Height): string {
  return voters[(first + round - 1) % voters.length].member;
}
