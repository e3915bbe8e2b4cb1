import { NineError, type RequestContext } from "lux9";
import { concatenate } from "../../../lib/concatenate.ts";
import type { Job } from "./job.ts";
import type { Jobs } from "./jobs.ts";
import { sizeOf } from "./parse_request.ts";

/** A line may come in several writes. Linux allows a command's arguments some 2 MiB. */
const LINE_BYTES_MAX = 1024 * 1024;
const NEWLINE = 10;
const SIGNALS = ["HUP", "INT", "QUIT", "KILL", "USR1", "USR2", "TERM", "CONT", "STOP", "WINCH"];
const USAGE = "umask OCTAL, start JSON, eof, signal NAME, size ROWS COLUMNS, detach, attach, kill or remove";

/** An open `ctl` of a job. The one that made the job, or wrote `attach` last, is its client. */
export class Control {
  /** The job's turn at the time when this became its client. */
  #turn: AbortSignal | undefined;
  #unfinished: Uint8Array = new Uint8Array();

  constructor(readonly job: Job, readonly jobs: Jobs, isClient: boolean) {
    if (isClient) this.#turn = job.turn;
  }

  async write(data: Uint8Array, call: RequestContext): Promise<number> {
    const count = data.length;
    const before = this.#unfinished;
    this.#unfinished = new Uint8Array();
    if (before.length + count > LINE_BYTES_MAX) {
      throw new NineError("E2BIG", `A line of more than ${LINE_BYTES_MAX} bytes`);
    }
    const bytes = concatenate([before, data.slice()]);
    const end = bytes.lastIndexOf(NEWLINE) + 1;
    this.#unfinished = bytes.subarray(end);
    for (const line of new TextDecoder().decode(bytes.subarray(0, end)).split("\n")) {
      if (line.trim() !== "") await this.#obey(line.trim(), call);
    }
    return count;
  }

  close(): void {
    if (this.#turn === undefined || this.#turn.aborted) return;
    if (this.job.isDetached) this.job.passTurn(false);
    else this.jobs.remove(this.job, "its caller has gone");
  }

  async #obey(line: string, { user, signal }: RequestContext): Promise<void> {
    const { job } = this;
    const [verb] = line.split(" ", 1);
    const rest = line.slice(verb.length).trim();
    if (verb === "kill") return job.kill(`killed by ${user.name}`);
    if (verb === "remove") return this.jobs.remove(job, `removed by ${user.name}`);
    if (user.name !== job.user) {
      throw new NineError("EACCES", `Job ${job.id} belongs to ${job.user}: write kill or remove`);
    }
    switch (verb) {
      case "umask":
        if (/^0?[0-7]{1,3}$/.test(rest)) {
          job.umask = parseInt(rest, 8);
          return;
        }
        throw new NineError("EINVAL", "umask takes an octal number up to 777");
      case "start":
        return await job.start(rest);
      case "eof":
        return await job.endInput(signal);
      case "signal":
        if (SIGNALS.includes(rest)) return job.signal(`SIG${rest}` as Deno.Signal);
        throw new NineError("EINVAL", `signal takes one of ${SIGNALS.join(", ")}`);
      case "size": {
        const [rows, columns] = rest.split(" ").map(Number);
        return job.resize(sizeOf(rows, columns));
      }
      case "detach":
        if (job.status.state === "new") throw new NineError("EINVAL", "Start the job before you detach it");
        job.isDetached = true;
        return job.passTurn(false);
      case "attach":
        job.passTurn(true);
        this.#turn = job.turn;
        return;
      default:
        throw new NineError("EINVAL", `${JSON.stringify(verb.slice(0, 40))}: write ${USAGE}`);
    }
  }
}
