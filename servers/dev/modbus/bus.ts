import { Errno, errnoOf, NineError, reasonOf, type RequestContext } from "lux9";
import { type Fields, stateOf } from "../status_files.ts";
import { dataIn, isRead, type Line, placeOf, readRequest, writeRequest } from "./pdu.ts";
import { dataOf, type Register, textOf } from "./register.ts";
import { RoundRobin } from "./round_robin.ts";

/** The answer was damaged or lost on its way, so a read is worth a second try. */
const DAMAGED: readonly number[] = [Errno.EPROTO, Errno.ECONNRESET];
/** The device may have got the request. */
const UNANSWERED: readonly number[] = [...DAMAGED, Errno.ETIMEDOUT];
const UNREACHED: readonly number[] = [...UNANSWERED, Errno.EHOSTUNREACH];

/** The devices on one line, which all clients share. */
export class Bus {
  readonly #turns = new RoundRobin();
  readonly #counts = { requests: 0, failures: 0 };
  /** By id: why the last request did not reach the device. */
  readonly #unreached = new Map<number, string>();

  /** `id` is the default for registers that name none. `onChange` is called whenever `trouble` may have changed. */
  constructor(readonly line: Line, readonly id: number, readonly onChange: () => void) {}

  get trouble(): string | undefined {
    const [first] = this.#unreached.values();
    const more = this.#unreached.size > 1
      ? ` (also id ${[...this.#unreached.keys()].slice(1).join(", ")})`
      : "";
    return this.line.trouble ?? (first && first + more);
  }

  async read(register: Register, call: RequestContext): Promise<string> {
    return `${textOf(register, await this.#ask(register, readRequest(register), call))}\n`;
  }

  async write(register: Register, text: string, call: RequestContext): Promise<void> {
    await this.#ask(register, writeRequest(register, dataOf(register, text)), call);
  }

  status(): Fields {
    return { ...stateOf(this.trouble), ...this.#counts, waiting: this.#turns.waiting };
  }

  #ask(register: Register, request: Uint8Array, { user, signal }: RequestContext): Promise<Uint8Array> {
    const { id = this.id } = register;
    const attempt = () => this.#exchange(id, request);
    return this.#turns.run(user.name, signal, async () => {
      try {
        return await attempt().catch((thrown) => {
          if (isRead(request) && DAMAGED.includes(errnoOf(thrown))) return attempt();
          throw thrown;
        });
      } catch (thrown) {
        const errno = errnoOf(thrown);
        const doubt = !isRead(request) && UNANSWERED.includes(errno) ? ". It may have taken the value" : "";
        throw new NineError(errno, `Id ${id}, ${placeOf(register).join(" ")}: ${reasonOf(thrown)}${doubt}`);
      } finally {
        this.onChange();
      }
    });
  }

  async #exchange(id: number, request: Uint8Array): Promise<Uint8Array> {
    this.#counts.requests++;
    try {
      const answer = await this.line.exchange(id, request);
      this.#unreached.delete(id);
      return dataIn(answer, request);
    } catch (thrown) {
      this.#counts.failures++;
      if (UNREACHED.includes(errnoOf(thrown))) {
        this.#unreached.set(id, `the last request to id ${id} failed: ${reasonOf(thrown)}`);
      }
      throw thrown;
    }
  }
}
