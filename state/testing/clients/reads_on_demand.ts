import assert from "node:assert/strict";
import type { NodeRow } from "../../store/mod.ts";
import type { Peer, Unmet } from "../../sync/mod.ts";
import { Malformed } from "../../tree/mod.ts";
import type { Random } from "../../tree/testing/simulation.ts";
import { carry, type Log } from "../sessions.ts";
import { named } from "../copies.ts";
import type { PowerLossCopy } from "../power_loss_copy.ts";
import type { Contents } from "./client_operations.ts";

/** A byte range that a reader waits for. */
export interface Part {
  readonly row: NodeRow;
  readonly start: number;
  readonly end: number;
  readonly withLists: boolean;
}

/** An on-demand connection between two replicas. It delivers every message unless `isBad`. */
interface Link {
  readonly ends: readonly [End, End];
  readonly isBad: boolean;
  isOpen: boolean;
  /** The connection breaks after this many messages. */
  messagesLeft: number;
}

interface End {
  readonly number: number;
  readonly peer: Peer;
  /** The messages in flight to this end. */
  readonly underWay: Uint8Array[];
  mayHaveNews: boolean;
}

export interface ReadsOnDemandOptions {
  /** The current replicas. A restart replaces an element. */
  readonly copies: readonly PowerLossCopy[];
  readonly log: Log;
  readonly isOnDemand: boolean;
  /** The replicas that this one can reach. */
  around(number: number): readonly number[];
}

/** As in `state/volume/copies/on_demand.ts`: a write needs this many bytes around it. */
const AROUND_BYTES = 1024 * 1024;

/** Simulates fetching contents when a client reads or writes them. */
export class ReadsOnDemand {
  readonly #options: ReadsOnDemandOptions;
  /**
   * Contents that were restored on a replica that lacked them. Every other replica may have collected them.
   */
  readonly unsure = new Set<string>();
  /** The current connections. */
  readonly #links = new Set<Link>();
  #last = 0;

  constructor(options: ReadsOnDemandOptions) {
    this.#options = options;
  }

  /** The contents as one replica's clients see them. */
  of(number: number, random: Random): Contents {
    const { copies, isOnDemand } = this.#options;
    const copy = copies[number];
    return {
      hasLarge: isOnDemand,
      // During an exchange, a replica may show a version whose bytes no replica has, until a later version
      // arrives.
      text: (row) =>
        isOnDemand ? this.text(number, row) : copy.lacking(row).length > 0 ? undefined : copy.textOf(row),
      restored: (row) => {
        if (isOnDemand && copy.lacking(row).length > 0) this.unsure.add(named(row));
      },
      bring: async (row, start, end) => {
        if (!isOnDemand) return true;
        const from = Math.max(0, Math.min(start, row.size) - AROUND_BYTES);
        return await this.bring(
          number,
          [{ row, start: from, end: end + AROUND_BYTES, withLists: true }],
          random,
        );
      },
    };
  }

  /** A file's text from any replica: empty if none has it, and undefined if one that is off might. */
  text(number: number, row: NodeRow): string | undefined {
    const { copies } = this.#options;
    const on = [copies[number], ...copies].filter(({ disk }) => !disk.isOff);
    const having = on.find((copy) => copy.lacking(row).length === 0);
    if (having) return having.textOf(row);
    return copies.some(({ disk }) => disk.isOff) ? undefined : "";
  }

  /**
   * Fetches the missing chunks of `parts` from reachable replicas, and returns whether all arrived.
   * `meanwhile` sometimes runs between messages.
   */
  async bring(
    number: number,
    parts: readonly Part[],
    random: Random,
    meanwhile?: (numbers: readonly number[]) => Promise<void>,
  ): Promise<boolean> {
    const { copies, around } = this.#options;
    const copy = copies[number];
    const isHere = ({ row, start, end, withLists }: Part) =>
      copy.lacking(row, start, end, withLists).length === 0;
    const needed = parts.filter((part) => !isHere(part));
    if (needed.length === 0) return true;
    const others = [...around(number)];
    while (others.length > 1 + random(2)) others.splice(random(others.length), 1);
    const links = others.map((other) => link([copies[number], copies[other]], [number, other], random));
    for (const each of links) this.#links.add(each);
    const waiting = new Map<number, Part>();
    const unmet: Unmet[] = [];
    let hasChanged = false;
    const answer = (id: number, part: Part, why: Unmet | undefined) => {
      waiting.delete(id);
      copy.waiting.delete(id);
      if (copy.disk.isOff) return;
      copy.index.renew();
      if (why) {
        unmet.push(why);
        return;
      }
      assert.ok(isHere(part), `${number + 1} was told that ${named(part.row)} is here`);
      copy.textOf(part.row, part.start, Math.min(part.end, part.row.size));
    };
    for (const part of needed) {
      const { row: { content }, ...range } = part;
      const id = ++this.#last;
      waiting.set(id, part);
      copy.waiting.set(id, (why) => answer(id, part, why));
      copy.demands.add(id, { descriptor: content!, ...range });
    }
    const isOff = () => [number, ...others].some((each) => copies[each].disk.isOff);
    while (waiting.size > 0 && !isOff()) {
      const ways = links.filter(({ isOpen }) => isOpen).flatMap((link) => waysOf(link, copies, random));
      if (ways.length === 0) break;
      ways[random(ways.length)]();
      if (!meanwhile || random(10) > 0) continue;
      hasChanged = true;
      await meanwhile([number, ...others]);
    }
    for (const each of links) this.#links.delete(each);
    // A chunk that was requested over another connection is not requested over this one.
    const isOther = [...this.#links].some(({ ends }) => ends.some((end) => end.number === number));
    if (!isOther && !isOff() && links.every(({ isOpen, isBad }) => !isOpen || !isBad)) {
      assert.equal(
        waiting.size,
        0,
        `${number + 1} waits for contents of ${others.map((each) => each + 1)} for ever`,
      );
      const isAsWas = !hasChanged && links.every(({ isOpen }) => isOpen);
      if (unmet.length > 0 && isAsWas) this.#checkNowhere(others, needed, copy);
    }
    for (const id of waiting.keys()) {
      copy.demands.remove(id);
      copy.waiting.delete(id);
    }
    for (const each of links) leave(each, copies);
    if (copy.disk.isOff) return false;
    copy.index.renew();
    return parts.every(isHere);
  }

  /** Checks that a demand failed only because no peer had one of its chunks. */
  #checkNowhere(others: readonly number[], needed: readonly Part[], copy: PowerLossCopy): void {
    const { copies } = this.#options;
    const lacking = needed.flatMap(({ row, start, end, withLists }) =>
      copy.lacking(row, start, end, withLists)
    );
    const isThere = (id: Uint8Array) =>
      others.some((other) => copies[other].writer.copy.demandStore.chunk(id) !== undefined);
    assert.ok(others.length === 0 || !lacking.every(isThere), "What a copy has that was asked comes");
  }
}

function link(
  copies: readonly [PowerLossCopy, PowerLossCopy],
  numbers: readonly [number, number],
  random: Random,
): Link {
  const ends = [0, 1].map((i): End => {
    const end: { -readonly [key in keyof End]: End[key] } = {
      number: numbers[i],
      underWay: [],
      mayHaveNews: false,
      peer: copies[i].demands.meet(() => end.mayHaveNews = true),
    };
    return end;
  }) as [End, End];
  const messagesLeft = random(3) === 0 ? 1 + random(8) : Infinity;
  return { ends, isBad: random(4) === 0, isOpen: true, messagesLeft };
}

/** The possible next events on a connection. */
function waysOf(link: Link, copies: readonly PowerLossCopy[], random: Random): (() => void)[] {
  return link.ends.flatMap((end, i) => {
    const ways: (() => void)[] = [];
    const { peer, underWay } = end;
    if (end.mayHaveNews) {
      ways.push(() => {
        const message = peer.next();
        if (message) carry(link.ends[1 - i].underWay, message, link.isBad ? random : undefined);
        else end.mayHaveNews = false;
      });
    }
    if (underWay.length > 0) {
      ways.push(() => {
        try {
          peer.receive(underWay.shift()!);
        } catch (thrown) {
          const isExpected = link.isBad && thrown instanceof Malformed || copies[end.number].disk.isOff;
          if (!isExpected) throw thrown;
          leave(link, copies);
        }
        if (--link.messagesLeft === 0) leave(link, copies);
      });
    }
    return ways;
  });
}

function leave(link: Link, copies: readonly PowerLossCopy[]): void {
  if (!link.isOpen) return;
  link.isOpen = false;
  for (const { number, peer } of link.ends) {
    try {
      peer.leave();
    } catch (thrown) {
      if (!copies[number].disk.isOff) throw thrown;
    }
  }
}
