import assert from "node:assert/strict";
import { parseManifest } from "../../manifest/mod.ts";
import { type Input, textInput } from "./input.ts";
import { standardInput } from "./standard_input.ts";

const manifestOf = (text: string) => parseManifest(new TextEncoder().encode(text), "manifest.yaml");
const OF_TEXT = manifestOf("name: one\ninput: [text/plain]\n");
const inputOf = (text: string) => textInput(text, "", 0);

Deno.test("standardInput: joins the further inputs of a batch once, to the same bytes as for a single run", async () => {
  const texts = ["a", "", "b\n", "é", "c"];
  const batch = {};
  let reads = 0;
  const shared = texts.map(inputOf).map((input): Input => ({
    ...input,
    batch,
    whole: () => (reads++, input.whole()),
  }));
  async function compare(count: number, ordinary: string[], isSeekable = false): Promise<void> {
    const joined = (further: Input[]) =>
      standardInput([...further.slice(0, count), ...ordinary.map(inputOf)], OF_TEXT, isSeekable);
    const [{ size, bytes, env }, alone] = [await joined(shared), await joined(texts.map(inputOf))];
    assert.deepEqual([size, bytes, env], [alone.size, alone.bytes, alone.env]);
  }

  await Promise.all([compare(5, ["post"]), compare(5, [""]), compare(5, ["one", "two"])]);
  assert.equal(reads, texts.length);
  // Another stage may take fewer of them, or want no line ends.
  await compare(2, ["post"]);
  await compare(5, ["post"], true);
  await compare(5, []);
  const { bytes } = await standardInput([...shared, inputOf("post")], OF_TEXT, false);
  assert.equal(new TextDecoder().decode(bytes), "a\nb\né\nc\npost");
});
