import assert from "node:assert/strict";
import { FREED_BYTES_MIN, freeNow, POISON_VARIABLE } from "./free_now.ts";

/**
 * Frees a small buffer, which C code still points to, in a Worker. Then it frees the buffer again.
 * `transfer` keeps the memory allocated here, because the allocator could otherwise reuse it before it is read.
 */
const MISUSE = `
  import { freeNow } from ${JSON.stringify(import.meta.resolve("./free_now.ts"))};
  const { transfer } = ArrayBuffer.prototype;
  globalThis.kept = [];
  ArrayBuffer.prototype.transfer = function () {
    kept.push(transfer.call(this));
    return kept.at(-1);
  };
  const bytes = new Uint8Array(1024).fill(1);
  const native = new Deno.UnsafePointerView(Deno.UnsafePointer.of(bytes));
  freeNow(bytes);
  const seen = { length: bytes.length, native: native.getUint8(512) };
  try {
    freeNow(bytes);
  } catch ({ message }) {
    seen.message = message;
  }
  console.log(JSON.stringify(seen));
  close();`;

async function misuse(poisonFrom: string): Promise<unknown> {
  const url = `data:text/javascript,${encodeURIComponent(MISUSE)}`;
  const { stdout } = await new Deno.Command(Deno.execPath(), {
    args: ["eval", "--no-config", `new Worker(${JSON.stringify(url)}, { type: "module" })`],
    env: { [POISON_VARIABLE]: poisonFrom },
    stderr: "inherit",
  }).output();
  return JSON.parse(new TextDecoder().decode(stdout));
}

Deno.test("freeNow frees a whole buffer, but not one of which it is given only a part", () => {
  const whole = new Uint8Array(2 * FREED_BYTES_MIN);
  const part = whole.subarray(1);
  freeNow(part);
  assert.equal(whole.length, 2 * FREED_BYTES_MIN);
  freeNow(part.buffer);
  assert.throws(() => new Uint8Array(2 * FREED_BYTES_MIN).set(whole), TypeError);
});

Deno.test("poisoning shows a use after the release and a second release, also of a small buffer in a Worker", async () => {
  assert.deepEqual(await misuse(""), { length: 1024, native: 1 });
  assert.deepEqual(await misuse("1"), {
    length: 0,
    native: 0xdb,
    message: "A buffer was freed twice, so it had two owners",
  });
});
