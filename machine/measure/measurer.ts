import { Buffer } from "node:buffer";
import { Serial } from "../../lib/async/serial.ts";
import { checkedJson } from "../../lib/json.ts";
import {
  eventDigest,
  extendPrograms,
  type ProgramEvent,
  PROGRAMS_MAX,
} from "../../mesh/attestation/tpm/mod.ts";
import { ignoreErrno, NineError, reasonOf } from "../../os/mod.ts";
import { MEASURED_FILES } from "../layout.ts";
import { hashProgram, type Program, PROGRAM_REQUEST } from "./hash_program.ts";

const REQUEST_BYTES_MAX = 1024 * 1024;

export interface MeasurerOptions {
  readonly tpm: string;
  /** Gets the socket and the log. */
  readonly folder: string;
  /** The folder of the image's own release. */
  readonly release: string;
  readonly firmwareLog?: Uint8Array;
}

/** Hashes each release and server that is about to start, extends a PCR with it, and keeps the log. */
export class Measurer {
  readonly #programs = new Map<string, ProgramEvent>();
  readonly #emptied = new Map<string, Promise<void>>();
  readonly #turn = new Serial();

  constructor(readonly options: MeasurerOptions) {}

  /** Measures the image's release, and then takes requests until the result is disposed of. */
  async start(): Promise<Disposable> {
    const { folder, release } = this.options;
    await Deno.mkdir(folder, { recursive: true, mode: 0o700 });
    await this.#record(await hashProgram({ kind: "release", folder: release }));
    const listener = Deno.listen({ transport: "unix", path: `${folder}/${MEASURED_FILES.socket}` });
    void (async () => {
      // An answer fails when the asking process was killed.
      for await (const connection of listener) this.#answer(connection).catch(() => {});
    })();
    return listener;
  }

  async #answer(accepted: Deno.Conn): Promise<void> {
    using connection = accepted;
    const answer = await readRequest(connection).then((program) => this.#measure(program)).then(
      () => "ok",
      reasonOf,
    );
    await connection.write(Buffer.from(answer));
  }

  async #measure(program: Program): Promise<void> {
    const cache = program.kind === "release" ? `${program.folder}/.lux9/deno-dir` : program.cache;
    await this.#emptied.getOrInsertComputed(cache, emptyCache).catch((thrown) => {
      this.#emptied.delete(cache);
      throw thrown;
    });
    const event = await hashProgram(program);
    await this.#turn.run(() => this.#record(event));
  }

  async #record(event: ProgramEvent): Promise<void> {
    const { tpm, folder, firmwareLog } = this.options;
    const digest = eventDigest(event);
    // Otherwise a crash loop would fill the log.
    if (this.#programs.has(digest)) return;
    if (this.#programs.size === PROGRAMS_MAX) {
      throw new NineError(
        "ENOSPC",
        `${PROGRAMS_MAX} different programs have started, which is the limit: reboot the machine`,
      );
    }
    const path = `${folder}/${MEASURED_FILES.log}`;
    using file = await Deno.open(path, { write: true, create: true });
    await file.lock(true);
    await extendPrograms(tpm, digest);
    this.#programs.set(digest, event);
    await Deno.writeTextFile(
      path,
      JSON.stringify({ firmware: firmwareLog?.toBase64(), programs: [...this.#programs.values()] }),
    );
  }
}

async function readRequest(connection: Deno.Conn): Promise<Program> {
  const bytes = Buffer.alloc(REQUEST_BYTES_MAX);
  for (let length = 0; length < bytes.length;) {
    const count = await connection.read(bytes.subarray(length));
    if (count === null) return checkedJson(PROGRAM_REQUEST, bytes.toString("utf8", 0, length), "The request");
    length += count;
  }
  throw new NineError("EMSGSIZE", `The request must have less than ${REQUEST_BYTES_MAX} bytes`);
}

/** Deno would run the compiled code of an earlier boot in place of the measured source. */
async function emptyCache(denoDir: string): Promise<void> {
  for (const { name } of await ignoreErrno(["ENOENT"], Array.fromAsync(Deno.readDir(denoDir))) ?? []) {
    if (name !== "npm") await Deno.remove(`${denoDir}/${name}`, { recursive: true });
  }
}
