import type { AuditEntry, Auditor } from "../../namespace/mod.ts";
import { escapeJson } from "../../lib/text/escape.ts";
import { errnoName, errnoOf, reasonOf, Subscribers } from "../../os/mod.ts";
import type { StoredLog } from "../../servers/log/mod.ts";
import { Serial } from "../../lib/async/serial.ts";
import { auditFiles, ChainFiles, type Rotation } from "./chain_files.ts";

/** `audit:` in lux9.yaml. */
export interface AuditOptions extends Rotation {
  /** Whether the owner's changes of files are recorded; they are by default. */
  readonly owner?: boolean;
}

/** A batch is written after this time, or at this many characters. */
const BATCH_MS = 1000;
const BATCH_CHARS = 128 * 1024;
/** The most that is buffered while the disk refuses writes. Further records are only counted. */
const WAITING_CHARS_MAX = 8 * 1024 * 1024;
/** Refusals of one user in a second. More are only counted, or a stranger could rotate the whole log away in a minute. */
const REFUSALS_MAX = 100;

/** Gathers records in memory, and appends them to the chain in batches. No request waits for it. */
export class AuditLog implements Auditor {
  /** Writing has begun to fail. */
  readonly troubled = new Subscribers<[code: string, reason: string]>();
  #waiting = "";
  #lost = 0;
  readonly #refusals = new Map<string, number>();
  #timer: ReturnType<typeof setTimeout> | undefined;
  readonly #writing = new Serial();
  #state: "idle" | "due" | "failing" | "closed" = "idle";
  #chain: ChainFiles | undefined;
  #second = { sinceMs: -Infinity, text: "" };

  constructor(readonly folder: string, public options: AuditOptions = {}) {}

  get recordsOwner(): boolean {
    return this.options.owner ?? true;
  }

  /** Records a command that a control file has carried out. */
  recordCommand(user: string, action: string, path: string): void {
    this.record({ user, action, path, effect: "allow", rule: "owner" });
  }

  record({ user, action, path, from, effect, rule }: AuditEntry): void {
    // Asking about the policies changes nothing. Neither does opening `.rpc`, whose requests have records of their own.
    const isQuestion = path === "/policies/query" || path === "/agreed/.rpc" && action === "write";
    if (this.#state === "closed" || isQuestion && effect === "allow") return;
    this.#schedule();
    if (effect === "deny") {
      const count = (this.#refusals.get(user) ?? 0) + 1;
      this.#refusals.set(user, count);
      if (count > REFUSALS_MAX) return;
    }
    if (this.#waiting.length > WAITING_CHARS_MAX) {
      this.#lost++;
      return;
    }
    const source = from === undefined ? "" : `","from":"${escaped(from)}`;
    this.#waiting += `{"time":"${this.#time()}","user":"${escaped(user)}","action":"${escaped(action)}` +
      `","path":"${escaped(path)}${source}","effect":"${effect}","rule":"${escaped(rule)}"}\n`;
    if (this.#waiting.length < BATCH_CHARS || this.#state !== "idle") return;
    this.#state = "due";
    void this.#writing.run(() => this.#write());
  }

  /** The whole log, with all that was recorded so far. */
  open(): Promise<StoredLog> {
    return this.#writing.run(async () => {
      const { joinedFiles }: typeof import("./joined_files.ts") = await import(
        import.meta.resolve("./joined_files.ts")
      );
      await this.#write();
      return await joinedFiles(auditFiles(this.folder));
    });
  }

  async close(): Promise<void> {
    this.#state = "closed";
    clearTimeout(this.#timer);
    if (this.#timer !== undefined) this.#endSecond();
    await this.#writing.run(async () => await this.#chain?.sync()).catch((thrown) => this.#failed(thrown));
  }

  #schedule(): void {
    this.#timer ??= setTimeout(() => this.#endSecond(), BATCH_MS);
  }

  #endSecond(): void {
    this.#timer = undefined;
    for (const [user, count] of this.#refusals) {
      if (count <= REFUSALS_MAX) continue;
      if (this.#waiting.length > WAITING_CHARS_MAX) this.#lost += count - REFUSALS_MAX;
      else this.#waiting += this.#note({ user, moreRefusals: count - REFUSALS_MAX });
    }
    this.#refusals.clear();
    void this.#writing.run(() => this.#write());
  }

  async #write(): Promise<void> {
    try {
      const chain = this.#chain ??= await ChainFiles.open(this.folder, this.options);
      chain.rotation = this.options;
      const waiting = this.#waiting;
      const lost = this.#lost;
      const { unsealedBytes } = chain;
      const text = (unsealedBytes > 0 ? this.#note({ lostBytes: unsealedBytes }) : "") + waiting +
        (lost > 0 ? this.#note({ lostRecords: lost }) : "");
      if (text !== "") await chain.append(text);
      this.#waiting = this.#waiting.slice(waiting.length);
      this.#lost -= lost;
      chain.unsealedBytes = 0;
      if (this.#state !== "closed") this.#state = "idle";
    } catch (thrown) {
      this.#failed(thrown);
    }
  }

  #failed(thrown: unknown): void {
    if (this.#state !== "failing") {
      this.troubled.emit(
        errnoName(errnoOf(thrown)),
        `The audit log cannot be written, and waits in memory: ${reasonOf(thrown)}`,
      );
    }
    if (this.#state === "closed") return;
    this.#state = "failing";
    this.#schedule();
  }

  #note(fields: object): string {
    return `${escapeJson({ time: this.#time(), ...fields })}\n`;
  }

  /** Formatting a time costs more than all the rest of a record. */
  #time(): string {
    const ms = Date.now();
    const sinceMs = ms - ms % 1000;
    if (sinceMs !== this.#second.sinceMs) {
      this.#second = { sinceMs, text: new Date(ms).toISOString().slice(0, -4) };
    }
    return `${this.#second.text}${String(1000 + ms - sinceMs).slice(1)}Z`;
  }
}

const NEEDS_ESCAPE = /[^ !#-[\]-~]/;

/** A JSON string without its quotes. */
function escaped(text: string): string {
  return NEEDS_ESCAPE.test(text) ? escapeJson(text).slice(1, -1) : text;
}
