import { Database, NineError, Reserve } from "lux9";

const PRIORITIES = ["high", "normal", "low"] as const;
export type Priority = typeof PRIORITIES[number];

/** The server's options, and their defaults. */
export const LIMITS = {
  queues: 1000,
  /** Of one queue, dead ones included. */
  messages: 100_000,
  /** Of all queues. */
  bytes: 1024 * 1024 * 1024,
  /** A message that is given back this often is dead. */
  attempts: 5,
};

const SCHEMA = `
  CREATE TABLE queues (
    id INTEGER PRIMARY KEY AUTOINCREMENT, name TEXT NOT NULL UNIQUE,
    messages INTEGER NOT NULL DEFAULT 0, bytes INTEGER NOT NULL DEFAULT 0) STRICT;
  CREATE TABLE messages (
    id INTEGER PRIMARY KEY AUTOINCREMENT, queue INTEGER NOT NULL, priority INTEGER NOT NULL,
    attempts INTEGER NOT NULL DEFAULT 0, dead INTEGER NOT NULL DEFAULT 0, body BLOB NOT NULL) STRICT;
  CREATE INDEX in_order ON messages (queue, dead, priority, id);
  CREATE INDEX dead ON messages (queue, id) WHERE dead;
  CREATE TRIGGER added AFTER INSERT ON messages BEGIN
    UPDATE queues SET messages = messages + 1, bytes = bytes + length(new.body) WHERE id = new.queue; END;
  CREATE TRIGGER removed AFTER DELETE ON messages BEGIN
    UPDATE queues SET messages = messages - 1, bytes = bytes - length(old.body) WHERE id = old.queue; END;`;

export interface Queue {
  readonly id: number;
  readonly name: string;
  readonly messages: number;
  readonly bytes: number;
}

export interface NewMessage {
  readonly queue: number;
  readonly priority: Priority;
  readonly body: Uint8Array;
}

/** The queues on disk. It does not know which messages readers hold, so after a crash all are delivered again. */
export class Store implements Disposable {
  readonly #db: Database;
  readonly #reserve: Reserve;

  constructor(folder: string, readonly limits = LIMITS) {
    this.#db = new Database(`${folder}/queue.db`, [SCHEMA]);
    this.#reserve = new Reserve(this.#db);
  }

  find(name: string): Queue | undefined {
    return this.#db.get("SELECT * FROM queues WHERE name = ?", name);
  }

  queue(id: number): Queue {
    const queue = this.#db.get<Queue>("SELECT * FROM queues WHERE id = ?", id);
    if (!queue) throw new NineError("ENOENT", "The queue was removed");
    return queue;
  }

  queues(afterId = 0): Queue[] {
    return this.#db.all("SELECT * FROM queues WHERE id > ? ORDER BY id", afterId);
  }

  create(name: string): Queue {
    if (this.queues().length >= this.limits.queues) {
      throw new NineError("EDQUOT", `There are ${this.limits.queues} queues, which is the limit: remove one`);
    }
    this.#reserve.grow(() => this.#db.run("INSERT INTO queues (name) VALUES (?)", name));
    return this.find(name)!;
  }

  remove(id: number): void {
    const { name, messages } = this.queue(id);
    if (messages > 0) {
      throw new NineError(
        "ENOTEMPTY",
        `${name} has ${messages} messages: read them, or write purge to its ctl`,
      );
    }
    this.#shrink("DELETE FROM queues WHERE id = ?", id);
  }

  /** Stores the messages with one fsync. Returns for each the reason why it was refused, if it was. */
  add(messages: readonly NewMessage[]): (NineError | undefined)[] {
    return this.#reserve.grow(() => {
      let { total } = this.#db.get<{ total: number }>("SELECT total(bytes) AS total FROM queues")!;
      return messages.map(({ queue, priority, body }) => {
        const refusal = this.#refusal(queue, total + body.length);
        if (refusal) return refusal;
        total += body.length;
        const sql = "INSERT INTO messages (queue, priority, body) VALUES (?, ?, ?)";
        this.#db.run(sql, queue, PRIORITIES.indexOf(priority), body);
      });
    });
  }

  /** The ids of the first messages, in the order of delivery. */
  first(queue: number, count: number): number[] {
    const sql = "SELECT id FROM messages WHERE queue = ? AND dead = 0 ORDER BY priority, id LIMIT ?";
    return this.#db.all<{ id: number }>(sql, queue, count).map(({ id }) => id);
  }

  body(id: number): Uint8Array {
    const message = this.#db.get<{ body: Uint8Array }>("SELECT body FROM messages WHERE id = ?", id);
    if (!message) throw new NineError("ENOENT", `Message ${id} was removed`);
    return message.body;
  }

  delete(id: number): void {
    this.#shrink("DELETE FROM messages WHERE id = ?", id);
  }

  countAttempt(id: number): void {
    const sql = "UPDATE messages SET attempts = attempts + 1, dead = attempts + 1 >= ? WHERE id = ?";
    this.#shrink(sql, this.limits.attempts, id);
  }

  dead(queue: number, afterId: number, count: number): number[] {
    const sql = "SELECT id FROM messages WHERE queue = ? AND dead AND id > ? ORDER BY id LIMIT ?";
    return this.#db.all<{ id: number }>(sql, queue, afterId, count).map(({ id }) => id);
  }

  deadCount(queue: number): number {
    const sql = "SELECT count(*) AS count FROM messages WHERE queue = ? AND dead";
    return this.#db.get<{ count: number }>(sql, queue)!.count;
  }

  retryDead(queue: number): void {
    this.#shrink("UPDATE messages SET attempts = 0, dead = 0 WHERE queue = ? AND dead", queue);
  }

  purge(queue: number): void {
    // In parts, so that SQLite's log stays within the reserve.
    const sql = "DELETE FROM messages WHERE id IN (SELECT id FROM messages WHERE queue = ? LIMIT 32)";
    while (this.#shrink(sql, queue) > 0);
  }

  [Symbol.dispose](): void {
    this.#db[Symbol.dispose]();
  }

  #refusal(id: number, totalBytes: number): NineError | undefined {
    const queue = this.#db.get<Queue>("SELECT * FROM queues WHERE id = ?", id);
    if (!queue) return new NineError("ENOENT", "The queue was removed");
    if (queue.messages >= this.limits.messages) {
      return new NineError(
        "EDQUOT",
        `${queue.name} has ${queue.messages} messages, which is the limit: read some`,
      );
    }
    if (totalBytes > this.limits.bytes) {
      return new NineError(
        "EDQUOT",
        `The queues would have ${totalBytes} bytes; the limit is ${this.limits.bytes}: read some messages`,
      );
    }
  }

  /** Not synced: a loss of power that undoes such a change loses no message. */
  #shrink(sql: string, ...values: number[]): number {
    return this.#reserve.shrink(() => this.#db.run(sql, ...values), { syncs: false });
  }
}
