import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { exists } from "../../os/mod.ts";
import { TestRepository } from "../../node/releases/client/testing/releases.ts";
import { withdrawRelease } from "../../node/releases/client/mod.ts";
import { Publisher } from "../../node/releases/repository/mod.ts";
import { skipUnless } from "../support/skip.ts";
import { serveFolder } from "./serve_folder.ts";
import { newSecret, signingKey } from "../../lib/signing/mod.ts";

const pathOf = (path: string) => fileURLToPath(new URL(path, import.meta.url));
const PYTHONPATH = pathOf("../../.lux9/python-tuf");
const PYTHON_TUF = {
  isThere: () => exists(PYTHONPATH),
  reason: ".lux9/python-tuf is missing: .ci/run installs it",
};

Deno.test("python-tuf verifies a repository across new signing and root keys, and refuses an altered one", async ({ name }) => {
  if (!skipUnless(name, PYTHON_TUF)) return;
  using repository = await TestRepository.create();
  const { base, folder, options, rootKey } = repository;
  await repository.publish("0.2.0");
  {
    using publisher = (await Publisher.rekey(options, rootKey, () => {})).publisher;
    await withdrawRelease(publisher, "0.2.0", 'naïve "quotes"\nand \\');
  }
  {
    const newRootKey = () => Promise.resolve(signingKey(newSecret()));
    using _ = (await Publisher.rekey(options, rootKey, () => {}, { newRootKey })).publisher;
  }
  await repository.publish("0.3.0");
  await using server = serveFolder(folder);
  const target = `releases/lux9-0.3.0-linux-${Deno.build.arch}.json`;
  const judge = () =>
    new Deno.Command("python3", {
      args: [
        pathOf("judge.py"),
        server.url,
        `${folder}/metadata/1.root.json`,
        Deno.makeTempDirSync({ dir: base }),
        target,
      ],
      env: { PYTHONPATH, no_proxy: "127.0.0.1" },
    }).output();
  const { success, stdout, stderr } = await judge();
  assert.ok(success, new TextDecoder().decode(stderr));
  assert.equal(JSON.parse(new TextDecoder().decode(stdout)).version, "0.3.0");

  const timestamp = `${folder}/metadata/timestamp.json`;
  Deno.writeTextFileSync(
    timestamp,
    Deno.readTextFileSync(timestamp).replace('"expires": "2', '"expires": "3'),
  );
  assert.match(new TextDecoder().decode((await judge()).stderr), /UnsignedMetadataError/);
});
