import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { findTool } from "../../cli/base/system_tools.ts";
import { inFolder, lux9, ok, run } from "../support/lux9_command.ts";
import { skipUnless } from "../support/skip.ts";
import { LAUNCHER } from "../../os/mod.ts";

/** The models and their runtime take 560 MB, so the test keeps them in this home. */
const HOME = Deno.env.get("LUX9_ASK_MODELS");

Deno.test("a model whose bytes are not the pinned ones is not installed", () =>
  inFolder(async (home) => {
    await using hub = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, () => new Response("{}"));
    const { code, stderr } = await new Deno.Command(LAUNCHER, {
      args: ["ask", "--install", "embeddings", "--home", home],
      env: { HF_ENDPOINT: `http://127.0.0.1:${hub.addr.port}` },
    }).output();
    assert.equal(code, 1);
    assert.match(new TextDecoder().decode(stderr), /config.json: its SHA-256 is \w+, and must be \w+/);
    assert.deepEqual(Array.from(Deno.readDirSync(`${home}/ask/models`), ({ name }) => name), ["runtime"]);
    assert.match(
      (await lux9("ask", "--voice", fileURLToPath(import.meta.url), "--home", home)).err,
      /--install voice/,
    );
  }));

const name = "with the real models, a paraphrase and a recording are understood";
const ability = {
  isThere: () => HOME !== undefined && findTool("flite") !== undefined,
  reason: "needs flite, and LUX9_ASK_MODELS naming a folder for 560 MB from huggingface.co and npm",
};
Deno.test(name, { ignore: !skipUnless(name, ability) }, () =>
  inFolder(async (folder) => {
    const ask = (...args: string[]) => ok("ask", ...args, "--home", HOME!);
    for (const model of ["embeddings", "voice"]) await ask("--install", model);
    const first = async (...args: string[]) => JSON.parse(await ask("--json", ...args)).plans[0]?.argv[0];
    const request = "the machine feels unwell, examine it";
    assert.notEqual(await first(request, "--no-embeddings"), "doctor");
    assert.equal(await first(request), "doctor");

    await run("flite", "-t", "what is taking up space", "-o", `${folder}/said.wav`);
    assert.match(
      await ask("--voice", `${folder}/said.wav`),
      /^Heard: What is taking up space\?\n1\. .*\n {3}lux9 du /,
    );
    const silence = (await Deno.readFile(`${folder}/said.wav`)).fill(0, 44);
    await Deno.writeFile(`${folder}/silence.wav`, silence);
    assert.match((await lux9("ask", "--voice", `${folder}/silence.wav`, "--home", HOME!)).err, /is silent/);
  }));
