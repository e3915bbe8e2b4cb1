import assert from "node:assert/strict";
import { findTool } from "../../base/system_tools.ts";
import { record } from "./recorder.ts";
import { speechIn } from "./wav.ts";

const { signal } = new AbortController();

Deno.test("record names the recorders that are missing or that fail", async () => {
  await assert.rejects(record("unused", signal, () => undefined), /install one of pw-record/);
  await assert.rejects(record("unused", signal, () => "false"), /pw-record: .*parecord: .*arecord: /);
});

Deno.test("record goes on to arecord, which hears a file device (needs arecord)", {
  ignore: !findTool("arecord"),
}, async () => {
  const folder = await Deno.makeTempDir();
  try {
    await Deno.writeFile(`${folder}/in`, new Uint8Array(new Int16Array(500_000).fill(2 ** 13).buffer));
    await Deno.writeTextFile(
      `${folder}/conf`,
      `pcm.default { type file slave.pcm { type null } file "/dev/null" infile "${folder}/in" }`,
    );
    await Deno.writeTextFile(
      `${folder}/arecord`,
      `#!/bin/sh\nALSA_CONFIG_PATH=${folder}/conf exec arecord "$@"`,
      { mode: 0o700 },
    );
    await record(`${folder}/out.wav`, signal, (name) => name === "arecord" ? `${folder}/arecord` : "false");
    assert.equal(speechIn(await Deno.readFile(`${folder}/out.wav`))![1000], 0.25);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});
