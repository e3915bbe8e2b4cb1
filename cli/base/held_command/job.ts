import { Buffer } from "node:buffer";
import { AF_UNIX, c, closeOnExec, SIG_DFL, SIG_IGN, SOCK_STREAM } from "../../../os/libc/mod.ts";
import { errnoName, NineError, NO_INSPECTOR } from "../../../os/mod.ts";
import { note, visible, warn } from "../output.ts";
import { isForeground, progress } from "../terminal/mod.ts";
import { callerOf, hasSignal, lastArguments } from "./caller.ts";
import { Channel, type Order, type Plan, type Report } from "./channel.ts";
import { descendants, killDescendants, type Process } from "./descendants.ts";
import { adoptOrphans, SIGNALS } from "./libc.ts";

const PASSED_ON = ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT", "SIGWINCH"] as const;
const FLAGS = ["--quiet", "-A", "--no-config", "--no-lock", "--node-modules-dir=none", ...NO_INSPECTOR];
/** A shell's exit code for a command that it cannot start. */
export const NOT_STARTED = 127;
/** The exit code for a lock or borrow that was refused or lost: EX_TEMPFAIL of sysexits.h. */
export const NOT_HELD = 75;

/** The exit code; 128 plus the number of a signal. "lost": the command was killed, as its lease was running out. */
export type Outcome = number | "unstarted" | "lost";

/** A command with all that it starts. They die with this process even after `kill -9`: nobody would renew their lease. */
export class Job implements Disposable {
  readonly #words: readonly string[];
  readonly #caller = callerOf();
  readonly #subreaper: Deno.ChildProcess;
  readonly #channel: Channel<Report, Order>;
  readonly #reports: AsyncGenerator<Report, undefined>;
  readonly #listeners = new DisposableStack();
  #wasInterrupted = false;
  /** Resolves when `run` would start the command without delay. */
  readonly ready: Promise<unknown>;

  /** `words` are the last arguments of this process. Starts the subreaper, and not the command yet. */
  constructor(words: readonly string[], readonly holds: "lock" | "borrow" = "lock") {
    this.#words = words;
    // Deno has put its own handlers in their place, which would end this process and so the command.
    for (const name of PASSED_ON) {
      if (hasSignal(this.#caller.ignored, SIGNALS[name])) c.signal(SIGNALS[name], SIG_IGN);
    }
    // The standard streams and further descriptors of the caller are the command's, so the pair has whatever numbers are free.
    const pair = new Int32Array(2);
    if (c.socketpair(AF_UNIX, SOCK_STREAM, 0, pair) < 0) {
      throw new NineError("EMFILE", "No socket pair could be made to run the command");
    }
    closeOnExec(pair[0]);
    this.#subreaper = new Deno.Command(Deno.execPath(), {
      args: ["run", ...FLAGS, import.meta.resolve("./subreaper.ts"), `${pair[1]}`],
    }).spawn();
    c.close(pair[1]);
    this.#channel = new Channel(pair[0]);
    this.#reports = this.#channel.messages();
    this.ready = this.#reports.next();
  }

  /** Until it is disposed of, a signal that would end this process calls `cleanUp` first. For the time before `run`. */
  beforeDying(cleanUp: () => Promise<void>): Disposable {
    const listeners = new DisposableStack();
    for (const name of PASSED_ON) {
      if (name === "SIGWINCH" || hasSignal(this.#caller.ignored, SIGNALS[name])) continue;
      const listener = async () => {
        listeners.dispose();
        this.#wasInterrupted = name === "SIGINT";
        await cleanUp();
        this.exit(128 + SIGNALS[name]);
      };
      Deno.addSignalListener(name, listener);
      listeners.defer(() => Deno.removeSignalListener(name, listener));
    }
    return listeners;
  }

  /** Says why, where the command cannot be started. */
  async run(variables: Readonly<Record<string, string>>, lease?: Plan["lease"]): Promise<Outcome> {
    progress.end();
    const caller = this.#caller;
    const sharesTerminal = isForeground();
    const environment = caller.environment.filter((entry) =>
      !Object.hasOwn(variables, entry.split("=", 1)[0])
    )
      .concat(Object.entries(variables).map((entry) => Buffer.from(entry.join("=")).toString("latin1")));
    const listen = (signal: Deno.Signal, listener: () => void) => {
      Deno.addSignalListener(signal, listener);
      this.#listeners.defer(() => Deno.removeSignalListener(signal, listener));
    };
    for (const name of PASSED_ON.filter((name) => !hasSignal(caller.ignored, SIGNALS[name]))) {
      listen(name, () => {
        this.#wasInterrupted ||= sharesTerminal && name === "SIGINT";
        this.tell({ kind: "signal", signal: SIGNALS[name] });
      });
    }
    // It would stop the renewals, and not the command.
    if (!sharesTerminal) listen("SIGTSTP", () => {});
    adoptOrphans();
    // The caller's children, where it became this process by exec.
    const strangers = new Set(descendants(({ pid }) => pid === this.#subreaper.pid).map(({ pid }) => pid));
    const words = lastArguments(this.#words.length);
    this.tell({ kind: "run", words, caller: { ...caller, environment }, sharesTerminal, lease });

    for await (const report of this.#reports) {
      if (report.kind === "ended") return report.code;
      if (report.kind === "lingering") {
        note(`The ${this.holds} is held until these have ended too: ${namesOf(report.processes)}`);
      }
      if (report.kind === "unstarted") {
        const name = errnoName(report.errno);
        const why = name === "ENOENT" || name === "EACCES"
          ? "there is no executable file of that name"
          : name;
        warn(`${visible(this.#words[0])} cannot be started: ${why}`);
        return "unstarted";
      }
      if (report.kind === "lost") {
        if (report.survivors.length > 0) {
          warn(`These go on, as this user may not kill them: ${namesOf(report.survivors)}`);
        }
        return "lost";
      }
    }
    // The subreaper was killed, and its children are this process's now.
    const { code } = await this.#subreaper.status;
    killDescendants(({ pid }) => strangers.has(pid));
    return code;
  }

  /** Ends this process as the command has ended. After ^C, bash leaves a loop or a script only if its child died of the signal. */
  exit(code: number): never {
    if (this.#wasInterrupted && code === 128 + SIGNALS.SIGINT) {
      c.signal(SIGNALS.SIGINT, SIG_DFL);
      c.kill(Deno.pid, SIGNALS.SIGINT);
    }
    Deno.exit(code);
  }

  tell(order: Order): void {
    void this.#channel.send(order);
  }

  /** Until then, a signal does not end this process: it still has to report the command's end. */
  [Symbol.dispose](): void {
    this.#listeners.dispose();
    this.#channel.close();
  }
}

function namesOf(processes: readonly Process[]): string {
  return visible(processes.map(({ name, pid }) => `${name} (${pid})`).join(", "));
}
