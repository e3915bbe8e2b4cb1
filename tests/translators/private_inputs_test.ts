/** An output, and every copy of it, is no more readable than its inputs. */
import assert from "node:assert/strict";
import { liveNode } from "../../services/testing/live_node.ts";
import { inFolder, ok } from "../support/lux9_command.ts";
import { skipUnless, WASMTIME } from "../support/skip.ts";

const NAME = "outputs and their copies have only the readers that all inputs have";

Deno.test(NAME, { ignore: !skipUnless(NAME, WASMTIME) }, () =>
  inFolder(async (folder) => {
    await using node = await liveNode();
    const { client } = node;
    await client.mkdir("/data/site", 0o755);
    await client.mkdir("/data/in", 0o755);
    await client.writeFile("/data/in/open", "open\n", 0o644);
    await client.writeFile("/data/in/secret", "secret\n", 0o600);
    await client.mkdir("/data/diary", 0o700);
    await client.writeFile("/data/diary/day", "dear\n", 0o644);
    await client.writeFile("/data/diary/short.fn", "from: day\npipe: head\n", 0o644);
    // A directory above both the recipe and its inputs does not count.
    await client.setattr("/data", { mode: 0o700 });
    await client.mkdir("/data/site/drafts", 0o700);
    await client.writeFile("/data/site/drafts/next.fn", "from: ../../in/open\npipe: head\n", 0o644);
    const recipes = {
      book: "from: ../diary/d*",
      day: "from: ../diary/day",
      short: "from: ../diary/short",
      viewed: "from: /x/head/data/diary/day",
      days: "each: ../diary/d*",
      open: "from: ../in/open",
      one: "from: ../in/secret",
      both: "from: [../in/open, ../in/secret]",
      chained: "from: one",
      each: "each: ../in/*",
    };
    for (const [name, source] of Object.entries(recipes)) {
      await client.writeFile(`/data/site/${name}.fn`, `${source}\npipe: head\n`, 0o644);
    }
    const othersRead = { "open": 4, "one": 0, "both": 0, "chained": 0, "each/open": 4, "each/secret": 0 };
    Object.assign(othersRead, { "book": 0, "day": 0, "short": 0, "viewed": 0, "days/day": 0 });
    async function check(modeOf) {
      const found = {};
      for (const name of Object.keys(othersRead)) found[name] = await modeOf(name) & 0o004;
      assert.deepEqual(found, othersRead);
    }
    const inTree = async (name) => (await client.stat(`/data/site/${name}`)).mode;
    async function copy(to) {
      await ok("compute", "/data/site", "--to", `${folder}/${to}`, "--home", node.home);
      await check((name) => Deno.statSync(`${folder}/${to}/${name}`).mode);
    }

    await check(inTree);
    await copy("first");
    await check(inTree);
    await copy("from-the-cache");
    await ok("compute", "/data/diary", "--to", `${folder}/diary`, "--home", node.home);
    const folders = ["first", "first/each", "first/drafts", "diary"];
    assert.deepEqual(folders.map((name) => Deno.statSync(`${folder}/${name}`).mode & 0o005), [5, 5, 0, 0]);

    await client.setattr("/data/in/open", { mode: 0o600 });
    Object.assign(othersRead, { "open": 0, "each/open": 0 });
    await copy("first");
  }));
