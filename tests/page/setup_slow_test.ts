/** Two fresh nodes are set up and used in Chromium. They get no command but `up` and `open`. */
import { findTool } from "../../cli/base/system_tools.ts";
import { quoteForSh } from "../../lib/text/shell_word.ts";
import { Network, networkMissing } from "../mesh/network.ts";
import { ok } from "../support/lux9_command.ts";
import { TestNode } from "../support/node.ts";
import { skipUnless } from "../support/skip.ts";
import type { Machine, SetupLab } from "./lab.ts";
import { browserTest, FOLDER } from "./tours.ts";
import { Tokens } from "../../faces/access/mod.ts";
import { httpFolder } from "../../node/home/mod.ts";

browserTest("the page: from two fresh nodes to a synced and backed-up folder", async (t) => {
  const missing = await networkMissing();
  if (!skipUnless(t.name, { reason: missing ?? "", isThere: () => missing === undefined })) return;
  await using network = await Network.make(["desktop", "laptop"]);
  await using nodes = new AsyncDisposableStack();

  async function machine(host: string): Promise<Machine> {
    const before = network.on(host);
    const { home } = nodes.use(
      await TestNode.start({ before, data: "volume", yaml: 'http: ["127.0.0.1:8090"]' }),
    );
    const folder = `${network.folder}/${host}`;
    const chromium = `${folder}-chromium`;
    await Deno.mkdir(folder);
    const command = [...before, findTool("chromium")!].map(quoteForSh).join(" ");
    await Deno.writeTextFile(chromium, `#!/bin/sh\nexec ${command} "$@"\n`, { mode: 0o700 });
    const signInUrl = async () => (await ok("open", "--print", "--home", home)).trim();
    const ownerToken = async () => (await new Tokens(httpFolder(home)).create({ kind: "token" })).text;
    return { url: "http://localhost:8090", chromium, folder, signInUrl, ownerToken };
  }

  async function readVault(vault: string, paperKey: string): Promise<string> {
    const third = await Deno.makeTempDir({ dir: network.folder });
    await Deno.writeTextFile(`${third}/key`, paperKey);
    await ok(
      "vault",
      "restore",
      vault,
      "--key",
      `${third}/key`,
      "--to",
      `${third}/files`,
      "--home",
      `${third}/home`,
    );
    return `${third}/files`;
  }

  const lab: SetupLab = { desktop: await machine("desktop"), laptop: await machine("laptop"), readVault };
  const { setUpAndUse } = await import(new URL("setup.ts", FOLDER).href);
  await setUpAndUse(t, lab);
});
