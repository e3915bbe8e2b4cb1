import { O, type RemoteFile } from "../../9p/client_only.ts";
import { concatenate } from "../../lib/concatenate.ts";
import { Errno, errnoOf, NineError, reasonOf } from "../../os/mod.ts";
import type { Ending } from "../../services/cpu/server/mod.ts";
import { SIGPIPE_EXIT, visible, warn } from "../base/output.ts";
import { type OutputStream, standardError, standardOutput } from "../base/output_streams.ts";
import { progress } from "../base/terminal/mod.ts";
import { Escapes } from "./escapes.ts";
import { type RemoteJob, writeAll } from "./remote_job.ts";
import { terminalSize } from "../base/terminal/terminal_size.ts";
import { within } from "../../lib/async/pause.ts";

/** As with ssh, the exit code for a failure that is not the command's. */
export const FAILED = 255;

export interface Attendance {
  readonly hasTerminal: boolean;
  readonly readsInput: boolean;
  /** The job was started by an earlier command. */
  readonly isBack?: boolean;
}

/** How a client's time with a job ends. */
interface Outcome {
  readonly code: number;
  readonly message?: string;
}

const FORWARDED = { SIGINT: 2, SIGQUIT: 3, SIGTERM: 15, SIGUSR2: 12 } as const;
/** At this many signals that the node has not confirmed, the connection counts as stuck. */
const UNCONFIRMED_MAX = 3;
/** The node kills a job 2 s after it has hung it up. */
const HANG_UP_MS_MAX = 3000;
const SIGHUP_EXIT = 129;
const INPUT_BYTES = 256 * 1024;
const WAIT_BYTES_MAX = 16 * 1024;

const loadRawMode = (): Promise<typeof import("../base/terminal/raw_mode.ts")> =>
  import(import.meta.resolve("../base/terminal/raw_mode.ts"));

/** Carries the standard streams, signals and window size until the job ends or is detached. Returns the exit code. */
export async function attend(job: RemoteJob, how: Attendance): Promise<number> {
  progress.end();
  const { code, message } = await carry(job, how).catch((thrown) => ({
    code: FAILED,
    message: errnoOf(thrown) === Errno.EACCES || errnoOf(thrown) === Errno.ENOENT
      ? `${job.node} has ended job ${job.id}: the grant was withdrawn`
      : `The connection to job ${job.id} on ${job.node} is lost. The job ends, unless it was detached`,
  }));
  if (message !== undefined) warn(message);
  return code;
}

async function carry(job: RemoteJob, { hasTerminal, readsInput, isBack }: Attendance): Promise<Outcome> {
  const left = Promise.withResolvers<Outcome>();
  const isTyped = hasTerminal && readsInput && Deno.stdin.isTerminal();
  using _raw = isTyped ? (await loadRawMode()).rawMode() : undefined;
  forwardSignals(job, left.resolve);
  if (hasTerminal) followSize(job, isBack);
  const [stdout, stderr, wait] = await Promise.all(
    ["stdout", "stderr", "wait"].map((name) => job.open(name, O.RDONLY)),
  );
  let hasDetached = false;
  const send = async () => {
    const escape = readsInput
      ? await sendInput(job, isTyped ? new Escapes() : undefined, left.resolve)
      : undefined;
    if (escape === "hang up") return left.resolve({ code: FAILED, message: `Hung up job ${job.id}` });
    hasDetached = escape === "detach";
    if (hasDetached) await job.detach().catch(left.reject);
    else if (!isBack) await job.order("eof");
  };
  // A job need not read its input, and a lost connection shows in its output too.
  send().catch(() => {});

  const ended = wait.readBytes(0, WAIT_BYTES_MAX);
  const finish = async (): Promise<Outcome> => {
    const [answer] = await Promise.all([
      ended,
      copy(stdout, standardOutput, left.resolve),
      copy(stderr, standardError, left.resolve),
    ]);
    const { code, reason } = JSON.parse(new TextDecoder().decode(answer)) as Partial<Ending>;
    if (code === undefined) {
      return hasDetached
        ? { code: 0, message: `Detached. Come back with: lux9 cpu ${job.node} --attach ${job.id}` }
        : { code: FAILED, message: `Another client has taken over job ${job.id}` };
    }
    if (!Number.isInteger(code) || code < 0 || code > 255) throw new NineError("EPROTO", "No exit code");
    if (isBack) await job.order("remove");
    return { code, message: reason === undefined ? undefined : `${job.node}: ${visible(`${reason}`)}` };
  };
  const finished = finish();
  const early = await Promise.race([left.promise, finished.then(() => undefined)]);
  if (early === undefined) return await finished;
  // The job's folders go with this process. It needs them to clean up, as make does when it removes a half-written target.
  if (!isBack && !hasDetached) await within(HANG_UP_MS_MAX, Promise.allSettled([job.order("remove"), ended]));
  return early;
}

/** The next read is under way while a piece is written. */
async function copy(
  from: RemoteFile,
  to: OutputStream,
  leave: (outcome: Outcome) => void,
): Promise<void> {
  for (let next = from.readBytes(0, from.iounit);;) {
    const bytes = await next;
    if (bytes.length === 0) return;
    next = from.readBytes(0, from.iounit);
    next.catch(() => {});
    try {
      for (let done = 0; done < bytes.length;) done += await to.write(bytes.subarray(done));
    } catch (thrown) {
      const isGone = thrown instanceof Deno.errors.BrokenPipe;
      return leave(
        isGone
          ? { code: SIGPIPE_EXIT }
          : { code: FAILED, message: `Cannot write the output: ${reasonOf(thrown)}` },
      );
    }
  }
}

/** Sends the standard input up to its end or an escape. What comes during one write goes out with the next. */
async function sendInput(
  job: RemoteJob,
  escapes: Escapes | undefined,
  leave: (outcome: Outcome) => void,
): Promise<string | undefined> {
  const file = await job.open("stdin", O.WRONLY);
  const buffer = new Uint8Array(INPUT_BYTES);
  let batch: Uint8Array[] | undefined;
  let sent = Promise.resolve();
  let waiting = 0;
  const isTerminal = Deno.stdin.isTerminal();
  const onFailure = (thrown: unknown): null => {
    // A terminal that was closed and the unreadable input of nohup have no more data.
    if (isTerminal || errnoOf(thrown) === Errno.EBADF) return null;
    leave({ code: FAILED, message: `Cannot read the input: ${reasonOf(thrown)}. -n leaves it unread` });
    // An end of the input would let the job take a part for the whole.
    throw thrown;
  };
  for (let count; (count = await Deno.stdin.read(buffer).catch(onFailure)) !== null;) {
    const { bytes, escape } = escapes?.scan(buffer.subarray(0, count)) ?? { bytes: buffer.slice(0, count) };
    if (escape === "hang up") return escape;
    if (batch === undefined) {
      const parts: Uint8Array[] = batch = [];
      sent = sent.then(() => {
        batch = undefined;
        waiting = 0;
        return writeAll(file, concatenate(parts));
      });
      sent.catch(() => {});
    }
    batch.push(bytes);
    waiting += bytes.length;
    if (escape) return await sent.then(() => escape, () => escape);
    if (waiting >= 4 * INPUT_BYTES) await sent;
  }
  await sent;
}

function forwardSignals(job: RemoteJob, leave: (outcome: Outcome) => void): void {
  if (!Deno.env.has("LUX9_NOHUP")) Deno.addSignalListener("SIGHUP", () => leave({ code: SIGHUP_EXIT }));
  let unconfirmed = 0;
  for (const [name, number] of Object.entries(FORWARDED)) {
    Deno.addSignalListener(name as Deno.Signal, () => {
      if (++unconfirmed >= UNCONFIRMED_MAX) {
        leave({ code: 128 + number, message: `${job.node} does not answer` });
      }
      job.order(`signal ${name.slice("SIG".length)}`).catch(() => {}).finally(() => unconfirmed--);
    });
  }
}

function followSize(job: RemoteJob, isBack = false): void {
  const resize = (less = 0) => {
    const { rows, columns } = terminalSize();
    return job.order(`size ${rows} ${columns - less}`).catch(() => {});
  };
  Deno.addSignalListener("SIGWINCH", () => resize());
  // Only a change of size makes a full-screen program draw anew.
  if (isBack) resize(1).then(() => resize());
}
