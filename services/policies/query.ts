import { z } from "zod";
import { concatenate } from "../../lib/concatenate.ts";
import { escapeJson } from "../../lib/text/escape.ts";
import { NineError, reasonOf } from "../../os/mod.ts";
import type { Adviser } from "./adviser.ts";

const BYTES_MAX = 4 * 1024 * 1024;

const drafts = z.array(
  z.object({ name: z.string(), label: z.string(), text: z.string(), isAgreed: z.boolean() }),
);
const question = z.union([
  z.object({ explain: z.object({ who: z.string(), may: z.string(), path: z.string() }) }),
  z.object({ test: drafts }),
  z.object({ diff: drafts }),
  z.object({ losses: drafts }),
]);

/** One open of `/policies/query`. As with Plan 9's `/net/cs`, a client writes a question and reads the answer, both JSON. */
export class Query {
  readonly #parts: Uint8Array[] = [];
  #length = 0;
  #answer: Promise<Uint8Array> | undefined;

  constructor(readonly adviser: Adviser) {}

  write(data: Uint8Array): number {
    this.#length += data.byteLength;
    if (this.#length > BYTES_MAX) {
      throw new NineError("EFBIG", `A question of ${this.#length} bytes; the limit is ${BYTES_MAX}`);
    }
    this.#parts.push(data.slice());
    return data.byteLength;
  }

  async read(offset: number, count: number): Promise<Uint8Array> {
    if (this.#length === 0) return new Uint8Array();
    this.#answer ??= this.#ask().then((answer) => ({ answer }), (thrown) => ({ error: reasonOf(thrown) }))
      .then((reply) => new TextEncoder().encode(`${escapeJson(reply)}\n`));
    return (await this.#answer).slice(offset, offset + count);
  }

  async #ask(): Promise<unknown> {
    const asked = question.parse(JSON.parse(new TextDecoder().decode(concatenate(this.#parts))));
    if ("explain" in asked) return await this.adviser.explain(asked.explain);
    if ("losses" in asked) return await this.adviser.losses(asked.losses);
    return "test" in asked ? await this.adviser.test(asked.test) : await this.adviser.diff(asked.diff);
  }
}
