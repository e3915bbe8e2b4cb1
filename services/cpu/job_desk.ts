import { type Duplex, Errno, errnoOf, NineError, reasonOf } from "../../9p/mod.ts";
import { pause } from "../../lib/async/pause.ts";
import { quoteWord } from "../../lib/text/words.ts";
import { splice } from "../../mesh/network/tls/mod.ts";
import { c, errno, failure, OPEN } from "../../os/libc/mod.ts";
import { removeQuietly } from "../../os/mod.ts";
import {
  type FilesAnswer,
  type JobAnswer,
  type JobReport,
  JsonLines,
  NODE_SOCKET,
  type NodeRequest,
  type Refusal,
} from "./server/mod.ts";
import { principalOf } from "../../node/config/mod.ts";
import type { CpuHost } from "./cpu_host.ts";
import { nearData } from "./near_data.ts";
import type { Offers } from "./offers.ts";
import { procJobs } from "../../node/proc/proc_details.ts";

/** The defaults of the key `cpu`. */
const JOBS = 32;
const PROCESSES = 4096;
const CONNECT_MS_MAX = 8000;
/** The pause after a failed accept, as when the node is out of descriptors. */
const ACCEPT_PAUSE_MS = 100;

type Lines = JsonLines<NodeRequest | JobReport, JobAnswer | FilesAnswer | Refusal>;
type Request<Kind> = Extract<NodeRequest, { kind: Kind }>;

/** Answers the server `cpu` on a socket in its state folder. That server runs unconfined, so its messages are trusted. */
export class JobDesk {
  readonly #host: CpuHost;
  readonly #offers: Offers;
  readonly #folder: number;
  readonly #listener: Deno.Listener;
  readonly #connections = new Set<Duplex>();
  /** The user of each running job, by the job's connection. */
  readonly #jobs = new Map<Duplex, string>();

  constructor(host: CpuHost, offers: Offers, readonly stateFolder: string) {
    this.#host = host;
    this.#offers = offers;
    Deno.mkdirSync(stateFolder, { recursive: true, mode: 0o700 });
    removeQuietly(`${stateFolder}/${NODE_SOCKET}`);
    // The path of a unix socket has at most 107 bytes, and a home can be anywhere.
    this.#folder = c.open(new TextEncoder().encode(`${stateFolder}\0`), OPEN.PATH | OPEN.CLOEXEC, 0);
    if (this.#folder < 0) throw failure(errno(), `Cannot open ${stateFolder}`);
    this.#listener = Deno.listen({ transport: "unix", path: `/proc/self/fd/${this.#folder}/${NODE_SOCKET}` });
    void this.#accept();
  }

  /** Ends the jobs of users who have lost their grant, or have left the mesh. */
  review(): void {
    for (const [connection, user] of this.#jobs) if (!this.#mayRun(user)) connection.close();
  }

  stop(): void {
    this.#listener.close();
    c.close(this.#folder);
    for (const connection of this.#connections) connection.close();
  }

  async #accept(): Promise<void> {
    for (;;) {
      try {
        void this.#answer(await this.#listener.accept());
      } catch (thrown) {
        if (thrown instanceof Deno.errors.BadResource || thrown instanceof Deno.errors.Interrupted) return;
        await pause(ACCEPT_PAUSE_MS);
      }
    }
  }

  async #answer(conn: Deno.Conn): Promise<void> {
    const duplex: Duplex = {
      read: (into) => conn.read(into),
      write: (bytes) => conn.write(bytes),
      close: () => void (this.#connections.delete(duplex) && conn[Symbol.dispose]()),
    };
    this.#connections.add(duplex);
    const lines: Lines = new JsonLines(duplex);
    try {
      const request = await lines.receive() as NodeRequest | undefined;
      if (request?.kind === "files") return await this.#connectFiles(request, lines);
      if (request?.kind === "job") await this.#follow(request, lines);
    } catch (thrown) {
      const errno = errnoOf(thrown);
      await lines.send({ errno, reason: reasonOf(thrown), isFinal: errno === Errno.EACCES }).catch(() => {});
    }
    duplex.close();
  }

  /** Admits a job, and shows it in `/proc` until it ends. */
  async #follow({ id, user, command }: Request<"job">, lines: Lines): Promise<void> {
    const { audit, home, config: { cpu: { jobs = JOBS, limits } = {} } } = this.#host.node;
    const text = command.map(quoteWord).join(" ");
    const record = (action: string, rule: string, effect: "allow" | "deny" = "allow") =>
      audit.record({ user, action, path: `/cpu/${id}`, effect, rule });
    const refusal = !this.#mayRun(user)
      ? new NineError("EACCES", `${user} may not run programs here`)
      : this.#jobs.size >= jobs
      ? new NineError("EAGAIN", `${jobs} jobs are running, which is the limit: see cpu.jobs in lux9.yaml`)
      : undefined;
    if (refusal) {
      record(`run ${text}`, refusal.message, "deny");
      throw refusal;
    }
    record(`run ${text}`, '"allow" in lux9.yaml');
    const name = `cpu:${id}`;
    this.#jobs.set(lines.duplex, user);
    procJobs.set(name, { state: "starting", pid: null, user, command: text });
    try {
      await lines.send({ home, limits: { processes: PROCESSES, ...limits } });
      for (let report; (report = await lines.receive() as JobReport | undefined);) {
        if ("code" in report) return record(`exit ${report.code}`, report.reason ?? "the command has ended");
        procJobs.set(name, { state: "running", pid: report.pid, user, command: text });
      }
      record(
        "kill",
        this.#mayRun(user) ? "the node or its server cpu has stopped" : "the grant was withdrawn",
      );
    } finally {
      this.#jobs.delete(lines.duplex);
      procJobs.delete(name);
    }
  }

  async #connectFiles({ user, source }: Request<"files">, lines: Lines): Promise<void> {
    const mesh = this.#host.mesh();
    const caller = user.startsWith("node:") ? mesh?.kept.named(user.slice("node:".length)) : undefined;
    if ("ticket" in source) {
      if (!caller) return await this.#offers.serve(source.ticket, mesh?.kept.key, lines.duplex);
      const timeout = AbortSignal.timeout(CONNECT_MS_MAX);
      return await splice(lines.duplex, await this.#host.dial(caller.name, `cpu ${source.ticket}`, timeout));
    }
    if (!caller) {
      throw new NineError("EACCES", "A job of a local user names its files by tickets of /cpu.ctl");
    }
    const { root, hidesOutputs, serve } = await nearData(this.#host, caller, source.path, source.volume);
    await lines.send({ root, hidesOutputs });
    serve(lines.duplex);
  }

  #mayRun(user: string): boolean {
    const { config, policies, users: { owner } } = this.#host.node;
    const { allow = {} } = policies.inForce(config);
    const isMember = () => this.#host.mesh()?.kept.members.some(({ name }) => `node:${name}` === user);
    if (user.startsWith("node:") && !isMember()) return false;
    // The gate has admitted a server by its `grants.tree`.
    return user === owner.name || user.startsWith("srv:") ||
      Object.entries(allow).some(([key, { cpu }]) => cpu && principalOf(key) === user);
  }
}
