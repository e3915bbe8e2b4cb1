import assert from "node:assert/strict";
import { concatenated, type Input, textInput } from "./input.ts";

const TEXTS = Array.from({ length: 1000 }, (_, i) => `${i};`.repeat(i % 7));

async function piecesRead(inputs: Input[], bytes: number): Promise<string[]> {
  const { read } = await concatenated(inputs);
  const into = new Uint8Array(bytes);
  const pieces = [];
  for (let at = 0;;) {
    const count = await read(at, into);
    if (count === 0) return pieces;
    pieces.push(new TextDecoder().decode(into.subarray(0, count)));
    at += count;
  }
}

Deno.test("concatenated: many small files take few reads", async () => {
  const pieces = await piecesRead(TEXTS.map((text) => textInput(text, "", 0)), 65_536);
  assert.equal(pieces.join(""), TEXTS.join(""));
  assert.equal(pieces.length, 8);
});

Deno.test("concatenated: loses nothing of inputs that answer late or in part", async () => {
  const inputs = TEXTS.map((text, i): Input => {
    const input = textInput(text, "", 0);
    if (i % 5 === 0) return { ...input, read: (at, into) => Promise.resolve(input.read(at, into)) };
    if (i % 3 === 0) return { ...input, read: (at, into) => input.read(at, into.subarray(0, 2)) };
    return input;
  });
  for (const bytes of [1, 9, 4096]) assert.equal((await piecesRead(inputs, bytes)).join(""), TEXTS.join(""));
});
