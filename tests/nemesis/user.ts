/** The work that a user does in a mount, written into the ledger as it is answered. */
import type { Random } from "../fuzz/random.ts";
import { contentsOf, digestOf } from "./contents.ts";
import { ABSENT, ANYTHING, type Ledger } from "./ledger.ts";
import type { Machine } from "./machine.ts";
import type { Answer, Call } from "./user_process.ts";

const WORK = { save: 6, overwrite: 3, rename: 2, remove: 2, read: 3, append: 3, log: 6, insert: 5 };
const NAMES = 8;

/** One folder of the volume, in which all users work for a while. */
export interface Round {
  readonly folder: string;
  readonly ledger: Ledger;
}

export class User {
  acknowledged = 0;
  failed = 0;
  #words = 0;

  constructor(readonly machine: Machine, readonly random: Random, readonly tell: (line: string) => void) {}

  /** Does one thing. Throws where a file shows contents that it must not have. */
  async work({ folder, ledger }: Round): Promise<void> {
    const { random, machine: { name } } = this;
    const word = `${name}-${++this.#words}`;
    const own = `${folder}/${name}`;
    const [path, target] = [random.below(NAMES), random.below(NAMES)].map((n) => `${own}/file-${n}.bin`);
    // All users write to the files directly in the round's folder, so those meet in conflicts.
    const place = random.once(3) ? folder : own;
    const bytes = 1 + random.below(random.once(25) ? 3 << 20 : 40_000);
    const kind = random.weighted(WORK);
    const states = ledger.statesOf(path);
    if ((await this.machine.call({ do: "mkdir", path: own })).error !== undefined) return;
    switch (kind) {
      case "save":
      case "overwrite": {
        const isDone = await this.#succeeds({ do: kind, path, word, bytes });
        const state = isDone || kind === "save" ? digestOf(contentsOf(word, bytes)) : ANYTHING;
        return ledger.change(name, path, [state], isDone);
      }
      case "rename": {
        if (path === target || states.includes(ABSENT)) return;
        const isDone = await this.#succeeds({ do: kind, path, target });
        ledger.change(name, target, states, isDone);
        return ledger.change(name, path, [ABSENT], isDone);
      }
      case "remove":
        if (states.includes(ABSENT)) return;
        return ledger.change(name, path, [ABSENT], await this.#succeeds({ do: kind, path }));
      case "read": {
        if (states.includes(ABSENT)) return;
        const { digest } = await this.#call({ do: kind, path });
        if (digest === undefined || states.includes(digest) || states.includes(ANYTHING)) return;
        throw new Error(`${name} read ${digest} from ${path}, which should be ${states.join(" or ")}`);
      }
      case "append":
      case "log": {
        const log = `${place}/${kind === "log" ? "open.log" : "notes.txt"}`;
        const { descriptor } = await this.#call({ do: "append", path: log, word, staysOpen: kind === "log" });
        return ledger.append(name, log, word, descriptor);
      }
      case "insert": {
        const database = `${place}/words.db`;
        const journal = place === own ? "wal" : "delete";
        if (await this.#succeeds({ do: kind, path: database, word, journal })) {
          ledger.insert(name, database, word);
        }
      }
    }
  }

  async #succeeds(call: Call): Promise<boolean> {
    return (await this.#call(call)).error === undefined;
  }

  async #call(call: Call): Promise<Answer> {
    const answer = await this.machine.call(call);
    if (answer.error === undefined) this.acknowledged++;
    else this.failed++;
    this.tell(`${this.machine.name}: ${Object.values(call).join(" ")}: ${answer.error ?? "done"}`);
    return answer;
  }
}
