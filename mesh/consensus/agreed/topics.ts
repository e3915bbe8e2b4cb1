import { Buffer } from "node:buffer";
import type { Gossip, Verdict } from "../../network/connections/mod.ts";
import { NineError } from "../../../os/mod.ts";
import { ANNOUNCED_MAX, type Announcement, parseAnnouncement } from "../protocol/mod.ts";

/** One topic for each kind of announcement (docs/design/protocols.md). */
const KINDS = ["blocks", "checkpoints"] as const;
/** The items of one message. It leaves room for the envelope below the limit of gossip. */
const ITEMS_BYTES_MAX = 127 * 1024;
/** After a message, further items of its topic are collected for this long. */
const GAP_MS = 20;

export interface TopicsOptions {
  readonly gossip: Gossip;
  admits(key: string): boolean;
  /** Judges a message. `read` throws EPROTO for a malformed one. */
  hear(from: string, read: () => Announcement): Verdict;
}

/** The topics of `/agreed` in gossipsub. A busy node publishes several items in one message. */
export class Topics {
  readonly #options: TopicsOptions;
  readonly #batches = { blocks: this.#batch("blocks"), checkpoints: this.#batch("checkpoints") };
  #unsubscribes: (() => void)[] = [];

  constructor(options: TopicsOptions) {
    this.#options = options;
  }

  set isJoined(isJoined: boolean) {
    const { gossip, admits, hear } = this.#options;
    if (isJoined === this.#unsubscribes.length > 0) return;
    for (const unsubscribe of this.#unsubscribes.splice(0)) unsubscribe();
    for (const kind of KINDS) {
      this.#batches[kind].clear();
      if (!isJoined) continue;
      const validate = (bytes: Uint8Array, from: string) => hear(from, () => read(kind, bytes));
      this.#unsubscribes.push(gossip.subscribe(kind, { admits, validate }));
    }
  }

  publish(announcement: Announcement): void {
    if (this.#unsubscribes.length === 0) return;
    const items = announcement.kind === "blocks" ? announcement.blocks : announcement.certificates;
    for (const item of items) this.#batches[announcement.kind].add(announcement.era, JSON.stringify(item));
  }

  #batch(kind: Announcement["kind"]): Batch {
    const field = kind === "blocks" ? "blocks" : "certificates";
    return new Batch((era, items) => {
      const text = `{"kind":"${kind}","era":"${era}","${field}":[${items.join()}]}`;
      this.#options.gossip.publish(kind, new TextEncoder().encode(text));
    });
  }
}

function read(topic: string, bytes: Uint8Array): Announcement {
  const announcement = parseAnnouncement(new TextDecoder().decode(bytes));
  if (announcement.kind === topic) return announcement;
  throw new NineError("EPROTO", `A message of the topic ${topic} holds ${announcement.kind}`);
}

class Batch {
  #era = "";
  #items: string[] = [];
  #bytes = 0;
  #gap: ReturnType<typeof setTimeout> | undefined;

  constructor(readonly send: (era: string, items: readonly string[]) => void) {}

  /** An item that fits no message is left to the comparison with peers. */
  add(era: string, item: string): void {
    const bytes = Buffer.byteLength(item) + 1;
    if (bytes > ITEMS_BYTES_MAX) return;
    const isFull = this.#bytes + bytes > ITEMS_BYTES_MAX || this.#items.length === ANNOUNCED_MAX;
    if (isFull || era !== this.#era) this.#flush();
    this.#era = era;
    this.#items.push(item);
    this.#bytes += bytes;
    if (this.#gap === undefined) this.#flush();
  }

  clear(): void {
    clearTimeout(this.#gap);
    this.#gap = undefined;
    this.#items = [];
    this.#bytes = 0;
  }

  #flush(): void {
    const items = this.#items;
    this.clear();
    if (items.length === 0) return;
    this.send(this.#era, items);
    this.#gap = setTimeout(() => this.#flush(), GAP_MS);
  }
}
