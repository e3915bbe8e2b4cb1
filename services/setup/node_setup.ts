import { KEY_END_LENGTH, type Setup, type SetupForm, type SetupJob } from "../../faces/setup/mod.ts";
import { WorkerThread } from "../../lib/supervisor/mod.ts";
import { NineError } from "../../os/mod.ts";
import { usualNodeName } from "../jobs/mesh/node_name.ts";
import { commandOf, titleOf } from "./form_text.ts";
import { machineFolders } from "./machine_folders.ts";
import type { Line, Report, Run } from "./messages.ts";

const RUNNING_MAX = 4;
const JOBS_MAX = 20;
const LINES_MAX = 200;

interface Entry {
  readonly tokenHash: string;
  job: SetupJob;
  /** Kept only while the job asks, since it may have keys. */
  waiting?: Run;
  thread?: WorkerThread<Run | "stop", Report>;
}

/**
 * The set-up jobs of a node. Each runs in a Worker, and goes on if its browser leaves. A job that has a question or a new key
 * ends its run there, and runs again with the answer. So nothing is half done while it waits, and its checks are fresh.
 */
export class NodeSetup implements Setup {
  readonly usualNodeName = usualNodeName();
  readonly foldersIn = machineFolders;
  readonly #entries = new Map<string, Entry>();

  constructor(readonly home: string) {}

  commandFor(form: SetupForm | undefined, { namesHome }: { namesHome: boolean }): string {
    return commandOf(form, namesHome ? this.home : undefined);
  }

  jobs(tokenHash?: string): SetupJob[] {
    return [...this.#entries.values()].filter((one) => tokenHash === undefined || one.tokenHash === tokenHash)
      .map(({ job }) => job);
  }

  start(form: SetupForm, tokenHash: string): SetupJob {
    const title = titleOf(form);
    const earlier = this.jobs().find((job) => job.title === title);
    if (earlier?.state === "running") {
      throw new NineError("EBUSY", `"${title}" is already running: wait for it`);
    }
    const entry: Entry = {
      tokenHash,
      job: { id: crypto.randomUUID(), kind: form.kind, title, state: "running", lines: [] },
    };
    this.#run(entry, { home: this.home, form, answers: new Map() });
    if (earlier) this.#entries.delete(earlier.id);
    this.#entries.set(entry.job.id, entry);
    for (const { id } of this.jobs().filter(({ state }) => state !== "running").slice(0, -JOBS_MAX)) {
      this.#entries.delete(id);
    }
    return entry.job;
  }

  answer(id: string, { yes, keyEnd = "" }: { yes?: boolean; keyEnd?: string }): SetupJob {
    const entry = this.#entry(id);
    const { waiting, job: { key, question } } = entry;
    if (!waiting) throw new NineError("EINVAL", "This job has no open question");
    if (key) {
      if (endOf(keyEnd) !== endOf(key.text)) {
        throw new NineError(
          "EINVAL",
          `These are not the key's last ${KEY_END_LENGTH} letters and digits: compare your copy with the key`,
        );
      }
      this.#run(entry, { ...waiting, savedKey: key.text });
    } else {
      if (yes === undefined) throw new NineError("EINVAL", "Answer with yes: true or yes: false");
      this.#run(entry, { ...waiting, answers: new Map(waiting.answers).set(question!, yes) });
    }
    return entry.job;
  }

  dismiss(id: string): void {
    const { job, thread } = this.#entry(id);
    if (job.state !== "running") this.#entries.delete(id);
    else if (job.canStop) thread!.post("stop");
    else throw new NineError("EBUSY", "This step cannot be stopped: try again in a moment");
  }

  #entry(id: string): Entry {
    const entry = this.#entries.get(id);
    if (entry) return entry;
    throw new NineError(
      "ENOENT",
      "The node does not know this job, as after a restart: fill in the form again",
    );
  }

  #run(entry: Entry, run: Run): void {
    if (this.jobs().filter(({ state }) => state === "running").length >= RUNNING_MAX) {
      throw new NineError("EBUSY", `${RUNNING_MAX} set-up jobs are running: wait until one has ended`);
    }
    const { id, kind, title } = entry.job;
    const job: SetupJob = { id, kind, title, state: "running", lines: [] };
    function update({ line, ...change }: Report): void {
      if (line) addLine(job.lines, line, change.state !== undefined);
      Object.assign(job, change);
      if (change.state === undefined) return;
      if (change.state === "asking") entry.waiting = run;
      entry.thread = undefined;
      thread.kill();
    }
    const thread = new WorkerThread<Run | "stop", Report>(new URL("./worker.ts", import.meta.url), {
      name: "setup",
      onMessage: update,
      onExit(reason) {
        if (job.state !== "running") return;
        update({ state: "failed", line: { level: "error", text: `The job ended unexpectedly: ${reason}` } });
      },
    });
    Object.assign(entry, { job, thread, waiting: undefined });
    thread.post(run);
  }
}

/** The last line has the job's outcome, so it is kept beyond the limit. */
export function addLine(lines: Line[], line: Line, isLast: boolean): void {
  if (lines.length < LINES_MAX || isLast) lines.push(line);
  else if (lines.length === LINES_MAX) {
    lines.push({ level: "warning", text: `Only the first ${LINES_MAX} messages and the outcome are shown` });
  }
}

function endOf(key: string): string {
  return key.replace(/[\s-]/g, "").toUpperCase().slice(-KEY_END_LENGTH);
}
