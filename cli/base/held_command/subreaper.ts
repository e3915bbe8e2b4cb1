/**
 * The process between `lux9` and its command. It adopts the command's orphans, so it knows all descendants in any process group
 * or session. It is a process of its own so that it can kill them when `lux9` is killed or stopped, and no longer renews the lease.
 */
import { c, closeOnExec, SIG_DFL, SIG_IGN } from "../../../os/libc/mod.ts";
import { Channel, type Order, type Plan, type Report } from "./channel.ts";
import { canListProcesses, descendants, killDescendants, type Process } from "./descendants.ts";
import { adoptOrphans, SIGNALS } from "./libc.ts";
import { spawn } from "./spawn.ts";
import { uptimeMs } from "./uptime.ts";

const NAME = "lux9-keeper";
/** Parts of the ttl, at which the processes get SIGTERM and SIGKILL. */
const TERM_AGE = 0.6;
const KILL_AGE = 2 / 3;
const LOOK_MS = 50;
const LINGER_MS = 5000;
const NAMED_MAX = 8;
const PR_SET_NAME = 15;
const P_ALL = 0;
const WNOHANG = 1;
const WEXITED = 4;
const WNOWAIT = 0x1000000;
const SIGINFO_BYTES = 128;
const { SIGHUP, SIGINT, SIGQUIT, SIGKILL, SIGTERM, SIGCHLD, SIGCONT, SIGWINCH } = SIGNALS;

async function keep(fd: number): Promise<void> {
  // Also while it waits in the caller's process group: `lux9` may ignore them, and otherwise its end closes the channel.
  for (const signal of [SIGHUP, SIGINT, SIGQUIT, SIGTERM]) c.signal(signal, SIG_IGN);
  closeOnExec(fd);
  const channel = new Channel<Order, Report>(fd);
  const orders = channel.messages();
  await channel.send({ kind: "ready" });
  const plan = (await orders.next()).value;
  if (plan?.kind !== "run") return;

  c.setName(PR_SET_NAME, new TextEncoder().encode(`${NAME}\0`));
  c.signal(SIGCHLD, SIG_DFL);
  adoptOrphans();
  const terminalGroup = plan.sharesTerminal ? c.getpgrp() : undefined;
  if (!plan.sharesTerminal) c.setsid();
  const started = spawn(plan.words, plan.caller, !plan.sharesTerminal);
  if (plan.sharesTerminal) c.setsid();
  if ("errno" in started) return await channel.send({ kind: "unstarted", ...started });

  const command = new RunningCommand(started.pid, plan.lease, terminalGroup);
  const onLinger = () => channel.send({ kind: "lingering", processes: descendants().slice(0, NAMED_MAX) });
  await channel.send(
    await Promise.race([command.reap(onLinger), command.obey(orders), command.watchLease()]),
  );
}

class RunningCommand {
  /** When the last renewal left that became final, and when SIGTERM was sent for the lack of one. */
  #sentMs: number;
  #lostMs: number | undefined;

  constructor(
    readonly pid: number,
    readonly lease: Plan["lease"],
    readonly terminalGroup: number | undefined,
  ) {
    this.#sentMs = lease?.sentMs ?? 0;
  }

  async reap(onLinger: () => void): Promise<Report> {
    const status = new Int32Array(1);
    let code = 0;
    for (let pid: number; (pid = c.waitpid(-1, status, WNOHANG)) >= 0;) {
      if (pid === 0) await c.waitidInThread(P_ALL, 0, new Uint8Array(SIGINFO_BYTES), WEXITED | WNOWAIT);
      if (pid !== this.pid) continue;
      const signal = status[0] & 0x7f;
      code = signal ? 128 + signal : status[0] >> 8 & 0xff;
      if (!this.lease) break;
      setTimeout(onLinger, LINGER_MS);
    }
    return this.#lostMs !== undefined || this.#age >= 1 ? this.#kill() : { kind: "ended", code };
  }

  /** Ends when `lux9` has died. */
  async obey(orders: AsyncIterable<Order>): Promise<Report> {
    for await (const order of orders) {
      if (order.kind === "signal") this.#signal(order.signal);
      else if (order.kind === "renewed") this.#sentMs = order.sentMs;
      else if (order.kind === "lost") this.#terminate();
    }
    return this.#kill();
  }

  watchLease(): Promise<Report> {
    const { lease } = this;
    return new Promise((resolve) => {
      if (!lease) return;
      setInterval(() => {
        if (this.#age >= TERM_AGE) this.#terminate();
        const graceMs = (KILL_AGE - TERM_AGE) * lease.ttlMs;
        if (this.#age >= KILL_AGE || uptimeMs() >= (this.#lostMs ?? Infinity) + graceMs) {
          resolve(this.#kill());
        }
      }, LOOK_MS);
    });
  }

  get #age(): number {
    return this.lease ? (uptimeMs() - this.#sentMs) / this.lease.ttlMs : 0;
  }

  #terminate(): void {
    if (this.#lostMs !== undefined || !this.lease) return;
    this.#lostMs = uptimeMs();
    this.#signal(SIGTERM);
    this.#signal(SIGCONT);
  }

  #signal(signal: number): void {
    if (!canListProcesses()) return this.#signalGroup(signal);
    const isFromTerminal = signal === SIGINT || signal === SIGQUIT || signal === SIGWINCH;
    // A `lux9 lock` among the descendants passes the signal on to its own.
    for (const { pid, group } of descendants(({ name }) => name === NAME)) {
      if (!isFromTerminal || group !== this.terminalGroup) c.kill(pid, signal);
    }
  }

  #kill(): Report {
    this.#lostMs ??= uptimeMs();
    if (!canListProcesses()) this.#signalGroup(SIGKILL);
    const survivors: Process[] = killDescendants();
    return { kind: "lost", survivors: survivors.slice(0, NAMED_MAX) };
  }

  #signalGroup(signal: number): void {
    c.kill(this.terminalGroup === undefined ? -this.pid : this.pid, signal);
  }
}

await keep(Number(Deno.args[0]));
Deno.exit(0);
