import { NineError, reasonOf, type RequestContext } from "../../../9p/mod.ts";
import { orAborted } from "../../../lib/async/or_aborted.ts";
import { concatenate } from "../../../lib/concatenate.ts";
import { readBytes } from "../../../lib/io/read_bytes.ts";
import { type About, notesOf, type Result } from "../../cache/mod.ts";
import type { Evaluation } from "../evaluation.ts";
import { UNWANTED } from "../inputs/input.ts";
import type { Opened } from "../output.ts";
import type { Outputs } from "../outputs.ts";
import { ModuleFailure } from "../runs/module_failure.ts";
import { JobOutput } from "./job_output.ts";
import { withoutMiddle } from "../../../lib/text/without_middle.ts";
import { type Answer, QUESTION, QUESTION_BYTES_MAX, REASON_CHARS_MAX } from "../job_messages.ts";

/** Of all questions that one user has open. */
const USER_BYTES_MAX = 8 * QUESTION_BYTES_MAX;
const WRITES_MAX = 1024;

/** `/x/@job`: runs other nodes' jobs, with their rights and on their accounts. Closing the file cancels the job. */
export class ServedJobs {
  readonly #bytesByUser = new Map<string, number>();

  constructor(readonly outputs: Outputs) {}

  open({ user }: RequestContext): Opened & { write(offset: number, data: Uint8Array): number } {
    const closed = new AbortController();
    const pieces: Uint8Array[] = [];
    let length = 0;
    let answering: Promise<Uint8Array> | undefined;
    let evaluation: Evaluation | undefined;
    let result: Result | undefined;
    let output: JobOutput | undefined;
    const held = () => this.#bytesByUser.get(user.name) ?? 0;

    const answer = async (): Promise<Answer> => {
      try {
        output = new JobOutput(
          this.outputs,
          QUESTION.parse(JSON.parse(new TextDecoder().decode(concatenate(pieces)))),
        );
        evaluation = (await output.evaluate({ user, signal: closed.signal }))!;
        if (closed.signal.aborted) evaluation.release();
        result = await evaluation.result();
        // The asker would cache it, and its build has a date of its own.
        if (evaluation.isUnrepeatable) {
          result = undefined;
          return { kind: "declined", reason: "The result depends on the date or on secure random bytes" };
        }
        const isCached = evaluation.stages.every(({ from }) => from === "cache");
        return { kind: "result", about: summaryOf(evaluation, result), isCached };
      } catch (thrown) {
        const reason = withoutMiddle(
          thrown instanceof ModuleFailure ? thrown.reason : reasonOf(thrown),
          REASON_CHARS_MAX,
        );
        return thrown instanceof ModuleFailure
          ? { kind: "failed", errno: thrown.errno, reason, trail: [...thrown.culprit.trail] }
          : { kind: "declined", reason };
      }
    };

    return {
      look: () => ({ size: 0, version: 0, mtimeSec: undefined }),
      write: (offset, data) => {
        if (answering || offset !== length) {
          throw new NineError("ESPIPE", "A job must be written in order, before its answer is read");
        }
        if (length + data.length > QUESTION_BYTES_MAX || pieces.length === WRITES_MAX) {
          throw new NineError("EFBIG", `A job may have ${QUESTION_BYTES_MAX} bytes, in ${WRITES_MAX} writes`);
        }
        if (held() + data.length > USER_BYTES_MAX) {
          throw new NineError("EAGAIN", `A user's open jobs may have ${USER_BYTES_MAX} bytes: close some`);
        }
        pieces.push(data.slice());
        length += data.length;
        this.#bytesByUser.set(user.name, held() + data.length);
        return data.length;
      },
      async read(offset, { byteLength }, call) {
        answering ??= answer().then((line) => new TextEncoder().encode(`${JSON.stringify(line)}\n`));
        const line = await orAborted(answering, call.signal);
        closed.signal.throwIfAborted();
        if (result) output!.checkRights(call);
        const bytes = new Uint8Array(byteLength);
        const count = readBytes(line, offset, bytes);
        return bytes.subarray(
          0,
          count + (result?.read(Math.max(0, offset - line.length), bytes.subarray(count)) ?? 0),
        );
      },
      close: () => {
        closed.abort(UNWANTED);
        evaluation?.release();
        if (held() === length) this.#bytesByUser.delete(user.name);
        else this.#bytesByUser.set(user.name, held() - length);
      },
    };
  }
}

/** The costs and notes of all stages together. */
function summaryOf({ stages, notes }: Evaluation, { about: { hash, size } }: Result): About {
  const all = stages.flatMap(({ about }) => about ?? []);
  return {
    hash,
    size,
    fuel: all.reduce((sum, { fuel }) => sum + fuel, 0),
    wallUs: all.reduce((sum, { wallUs }) => sum + wallUs, 0),
    memoryBytes: Math.max(0, ...all.map(({ memoryBytes }) => memoryBytes)),
    notes: notesOf(new TextEncoder().encode(notes.join("\n"))),
  };
}
