import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { existsSync, renameSync } from "node:fs";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import type { Random } from "../fuzz/random.ts";
import { KEYS, S3_SERVER } from "../vaults/s3_server.ts";
import type { BucketFault } from "./bucket_process.ts";
import type { Machine } from "./machine.ts";

const PROCESS = fileURLToPath(new URL("./bucket_process.ts", import.meta.url));
const FAULTS: Record<BucketFault, number> = {
  none: 4,
  down: 1,
  denied: 1,
  full: 1,
  throttled: 1,
  lossy: 2,
  slow: 1,
};

/** A bucket that only one machine's host reaches. Without SeaweedFS it is a folder, which each fault unplugs. */
export class Bucket implements AsyncDisposable {
  /** `words` name it in a command. */
  private constructor(readonly words: readonly string[], readonly process?: ChildProcess) {}

  static async start(machine: Machine): Promise<Bucket> {
    if (!S3_SERVER.isThere()) {
      console.log(`A folder stands in for the bucket, which ${S3_SERVER.reason}`);
      return new Bucket([`${machine.node.home}-bucket`]);
    }
    Deno.env.set("AWS_ACCESS_KEY_ID", KEYS.id);
    Deno.env.set("AWS_SECRET_ACCESS_KEY", KEYS.secret);
    const process = machine.spawn(Deno.execPath(), "run", "-A", PROCESS);
    for await (const endpoint of createInterface({ input: process.stdout! })) {
      return new Bucket(["s3://tests/nemesis", "--endpoint", endpoint], process);
    }
    throw new Error("The S3 server did not start");
  }

  strike(random: Random): BucketFault {
    return this.set(random.weighted(FAULTS));
  }

  set(fault: BucketFault): BucketFault {
    const places = [this.words[0], `${this.words[0]}-away`];
    const [from, to] = fault === "none" ? places.reverse() : places;
    if (this.process) this.process.stdin!.write(`${fault}\n`);
    else if (existsSync(from)) renameSync(from, to);
    return fault;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.process?.exitCode !== null || this.process.signalCode) return;
    this.process.stdin!.end();
    await once(this.process, "exit");
  }
}
