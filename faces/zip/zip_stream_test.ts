import assert from "node:assert/strict";
import { type ZipEntry, zipStream } from "./zip_stream.ts";

const LIST =
  "import sys, zipfile; z = zipfile.ZipFile(sys.argv[1]); print([(i.filename, i.header_offset >> 32, z.read(i)) for i in z.infolist()])";

Deno.test("Python reads members behind 4 GiB, and one of unknown size", async () => {
  const common = { mode: 0o100644, modified: new Date(0) };
  async function* entries(): AsyncGenerator<ZipEntry> {
    yield { ...common, name: "whole", contents: new Uint8Array([97]) };
    const pieces = ReadableStream.from([new Uint8Array([98]), new Uint8Array([99])]);
    yield { ...common, name: "pieces", contents: { pieces } };
  }
  const path = await Deno.makeTempFile();
  try {
    // The hole takes no room on the disk.
    using file = await Deno.open(path, { write: true });
    await file.seek(2 ** 32, Deno.SeekMode.Start);
    for await (const bytes of zipStream(entries(), 2 ** 32)) file.writeSync(bytes);
    const { stdout, stderr } = await new Deno.Command("python3", { args: ["-c", LIST, path] }).output();
    const [said, failure] = [stdout, stderr].map((bytes) => new TextDecoder().decode(bytes));
    assert.equal(said, "[('whole', 1, b'a'), ('pieces', 1, b'bc')]\n", failure);
  } finally {
    await Deno.remove(path);
  }
});
