/** A shell that holds an flock, for the tests of locks through restarts. */
import { run } from "../command.ts";

/** The lock's process exits at once. The shell, which has opened the file, holds the lock. */
const SCRIPT =
  'exec 8<"$2" 9>>"$1"; flock 9; echo 0; while read -r line; do sh -c "$line" 2>/dev/null 9>&-; echo $?; done';

export class LockJob implements AsyncDisposable {
  readonly #child: Deno.ChildProcess;
  readonly #codes: ReadableStreamDefaultReader<string>;
  #hasEnded = false;

  private constructor(file: string, opened: string) {
    this.#child = new Deno.Command("sh", {
      args: ["-c", SCRIPT, "sh", file, opened],
      stdin: "piped",
      stdout: "piped",
    }).spawn();
    this.#codes = this.#child.stdout.pipeThrough(new TextDecoderStream()).getReader();
  }

  /** Resolves when it has the lock. It opens `opened` before that. */
  static async start(file: string, opened = "/dev/null"): Promise<LockJob> {
    const job = new LockJob(file, opened);
    await job.#codes.read();
    return job;
  }

  /** Runs a line in a child, which does not have the locked file open. */
  async succeeds(line: string): Promise<boolean> {
    await new Blob([`${line}\n`]).stream().pipeTo(this.#child.stdin, { preventClose: true });
    return (await this.#codes.read()).value === "0\n";
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    await this.#child.stdin.close();
    await Promise.all([this.#child.status, this.#codes.cancel()]);
  }
}

/** Whether another program gets the lock now. */
export async function isFree(file: string): Promise<boolean> {
  const { code, stderr } = await run("flock", ["-n", "-E", "42", file, "true"]);
  if (code !== 0 && code !== 42) throw new Error(stderr);
  return code === 0;
}
