import { writeAll } from "../../../lib/io/write_all.ts";
import { concatenate } from "../../../lib/concatenate.ts";
import { orAborted } from "../../../lib/async/or_aborted.ts";
import { pause } from "../../../lib/async/pause.ts";
import { NineError } from "../../../os/mod.ts";
import { Reader, sized, u16, u32 } from "./structures.ts";

const TAG = { noSessions: 0x8001, sessions: 0x8002 } as const;
/** `tag[2] size[4] code[4]` */
const HEADER_BYTES = 10;
const RESPONSE_BYTES_MAX = 4096;
const PASSWORD_SESSION = 0x40000009;
/** A TPMS_AUTH_COMMAND with the empty password. */
const AUTHORIZATION = concatenate([u32(PASSWORD_SESSION), sized(), Uint8Array.of(0), sized()]);
/** TPM_RC_YIELDED, TPM_RC_TESTING and TPM_RC_RETRY ask for the same command again. */
const AGAIN = [0x908, 0x90a, 0x922];
const AGAIN_MS = 20;
/** TPM_RC_BAD_AUTH of the first session. */
const BAD_PASSWORD = 0x9a2;
/** For all commands of one opening. */
const ANSWER_MS = 15_000;

/** An open TPM, which takes one command at a time. */
export class Device implements Disposable {
  readonly #signal = AbortSignal.timeout(ANSWER_MS);

  private constructor(readonly stream: Pick<Deno.Conn, "read" | "write" | "close">) {}

  static async open(path: string): Promise<Device> {
    const { isSocket, isCharDevice } = await Deno.stat(path);
    if (isSocket) return new Device(await Deno.connect({ transport: "unix", path }));
    // A command would overwrite the start of a file or a disk.
    if (!isCharDevice) throw new NineError("ENODEV", "it is neither a character device nor a socket");
    return new Device(await Deno.open(path, { read: true, write: true }));
  }

  /** Returns the response after its header. `handle` is an object that the empty password authorizes. */
  async run(code: number, parameters: readonly Uint8Array[], handle?: number): Promise<Reader> {
    const authorized = handle === undefined ? [] : [u32(handle), u32(AUTHORIZATION.length), AUTHORIZATION];
    const body = concatenate([...authorized, ...parameters]);
    const tag = handle === undefined ? TAG.noSessions : TAG.sessions;
    const command = concatenate([u16(tag), u32(HEADER_BYTES + body.length), u32(code), body]);
    for (;; await pause(AGAIN_MS)) {
      if (this.#signal.aborted) throw late();
      const response = await orAborted(this.#exchange(command), this.#signal).catch((thrown) => {
        throw this.#signal.aborted ? late() : thrown;
      });
      const result = response.number(4);
      if (result === 0) return response;
      if (result === BAD_PASSWORD) throw new NineError("EACCES", "its endorsement hierarchy has a password");
      if (!AGAIN.includes(result)) {
        throw new NineError(
          "EIO",
          `it answered with the code 0x${result.toString(16)}, which tpm2_rc_decode explains`,
        );
      }
    }
  }

  [Symbol.dispose](): void {
    this.stream.close();
  }

  /** The response from its code on. */
  async #exchange(command: Uint8Array): Promise<Reader> {
    await writeAll(this.stream, command);
    const bytes = new Uint8Array(RESPONSE_BYTES_MAX);
    const view = new DataView(bytes.buffer);
    let length = 0;
    while (length < HEADER_BYTES || length < view.getUint32(2)) {
      const count = await this.stream.read(bytes.subarray(length));
      length += count ?? 0;
      const isWrong = length >= HEADER_BYTES &&
        (view.getUint32(2) > RESPONSE_BYTES_MAX || !Object.values<number>(TAG).includes(view.getUint16(0)));
      if (!count || isWrong) throw new NineError("EPROTO", "it does not answer as a TPM 2.0 does");
    }
    return new Reader(bytes.subarray(6, length));
  }
}

function late(): NineError {
  return new NineError("ETIMEDOUT", `it did not answer within ${ANSWER_MS / 1000} s`);
}
