import { NineError, type User } from "lux9";
import { replaceFileSync } from "../../../os/mod.ts";
import { Job } from "./job.ts";
import type { CpuStatus } from "./messages.ts";
import type { NodeLink } from "./node_link.ts";

/** Jobs of one user in any state. The node has a lower bound on those that run. */
const JOBS_MAX = 256;
/** Detached jobs of one user that have ended, and wait with their output for somebody to come back. */
const ENDED_MAX = 32;
/** Numbers are reserved on the disk in blocks of this size, so that none is used again after a restart. */
const RESERVED_IDS = 100;

/** The jobs of all users. */
export class Jobs {
  readonly #all = new Map<number, Job>();
  readonly #node: NodeLink;
  readonly #idFile: string;
  #lastId: number;
  #reservedId: number;

  constructor(stateFolder: string, node: NodeLink) {
    this.#node = node;
    this.#idFile = `${stateFolder}/reserved-ids`;
    this.#lastId = this.#reservedId = readNumber(this.#idFile);
  }

  add(user: string): Job {
    const count = this.#of(user).length;
    if (count >= JOBS_MAX) throw new NineError("EAGAIN", `${user} has ${count} jobs, which is the limit`);
    if (this.#lastId === this.#reservedId) {
      replaceFileSync(this.#idFile, `${this.#lastId + RESERVED_IDS}\n`);
      this.#reservedId += RESERVED_IDS;
    }
    const job = new Job(++this.#lastId, user, this.#node);
    this.#all.set(job.id, job);
    void job.ended.then(() => {
      const waiting = this.#of(user).filter(({ ending, isDetached }) => ending && isDetached);
      for (const old of waiting.slice(0, -ENDED_MAX)) this.remove(old, "it was too old");
    });
    return job;
  }

  /** Hangs the job up if it runs, and forgets it when it has ended. */
  remove(job: Job, reason: string): void {
    job.hangUp(reason);
    const forget = () => {
      job.close();
      this.#all.delete(job.id);
    };
    if (job.ending) forget();
    else void job.ended.then(forget);
  }

  /** Users see their own jobs, and the node's owner all. */
  seenBy({ name, standing }: User): Job[] {
    return standing === "owner" ? [...this.#all.values()] : this.#of(name);
  }

  status(user: User): CpuStatus {
    return {
      cores: navigator.hardwareConcurrency,
      load: Math.round(Deno.loadavg()[0] * 100) / 100,
      running: this.#all.values().filter(({ status }) => status.state === "running").toArray().length,
      jobs: this.seenBy(user).map(({ status }) => status),
    };
  }

  #of(user: string): Job[] {
    return this.#all.values().filter((job) => job.user === user).toArray();
  }
}

function readNumber(file: string): number {
  try {
    return Number.parseInt(Deno.readTextFileSync(file)) || 0;
  } catch (thrown) {
    if (thrown instanceof Deno.errors.NotFound) return 0;
    throw thrown;
  }
}
