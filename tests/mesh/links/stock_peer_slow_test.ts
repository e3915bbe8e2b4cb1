/** docs/examples/watch_blocks.ts beside a real node, each on a host of its own. */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { interopTest } from "../../interop/interop_test_case.ts";
import { until } from "../../support/slowness.ts";
import { Lab, LabNode } from "../lab.ts";
import { networkMissing } from "../network.ts";

const EXAMPLE = fileURLToPath(new URL("../../../docs/examples/watch_blocks.ts", import.meta.url));
const FLOODER = fileURLToPath(new URL("../flooder.ts", import.meta.url));
const PORT = 5641;

interopTest(
  "a stock js-libp2p program joins with a reader's key, finds a node by mDNS and prints blocks, until it is revoked",
  await networkMissing(),
  async () => {
    await using lab = await Lab.start(["alpha"]);
    const [alpha] = lab.nodes;
    await lab.network.add("watcher");
    const watcher = new LabNode(lab, "watcher", {});
    await alpha.run("mesh", "init", "lab", "--name", "alpha");
    await watcher.run("join", (await alpha.run("invite", "--role", "reader")).trim(), "--name", "watcher");

    const why = async () => (await alpha.try("why", "/mesh")).out;
    let count = 0;
    const write = () =>
      alpha.node.asOwner(async (client) =>
        client.put(await client.walk(client.root, "agreed"), `note${count++}`, "text")
      );
    await write();
    const [program, ...before] = lab.network.on("watcher");
    const watch = (script = EXAMPLE, ...words: string[]) => {
      const args = [
        ...before,
        Deno.execPath(),
        "run",
        "-A",
        "--cached-only",
        script,
        `${watcher.home}/mesh/key`,
        ...words,
      ];
      const child = new Deno.Command(program, { args, stdout: "piped", stderr: "inherit" }).spawn();
      const lines: string[] = [];
      const reading = (async () => {
        for await (const text of child.stdout.pipeThrough(new TextDecoderStream())) lines.push(text);
      })();
      return {
        printed: () => lines.join(""),
        async [Symbol.asyncDispose]() {
          child.kill("SIGKILL");
          await Promise.all([child.status, reading]);
        },
      };
    };
    for (const addresses of [[], [`/ip4/${lab.network.address("alpha")}/tcp/${PORT}`]]) {
      if (addresses.length > 0) {
        await Deno.writeTextFile(`${alpha.home}/lux9.yaml`, "mesh: {discover: false}\n");
        await alpha.run("apply");
      }
      await using example = watch(EXAMPLE, ...addresses);
      // Gossip is not repeated, so the first blocks may come before the program has subscribed.
      await until("it prints a block", async () => {
        await write();
        return example.printed().includes("\n");
      }, 60_000);
      const { author, changes } = JSON.parse(example.printed().split("\n")[0]);
      assert.equal(author, (await alpha.status()).members.find(({ way }) => way === "self")!.key);
      assert.match(JSON.stringify(changes), /note/);
    }

    {
      await using _flooder = watch(FLOODER, `/ip4/${lab.network.address("alpha")}/tcp/${PORT}`);
      for (const offence of ["invalid gossip", "too much gossip"]) {
        await until(`the node shows ${offence}`, async () => (await why()).includes(offence), 20_000);
        await write();
      }
    }

    await Deno.writeTextFile(`${alpha.home}/lux9.yaml`, "");
    await alpha.run("apply");

    await Deno.writeTextFile(`${alpha.home}/order`, "kill\n");
    await alpha.run("put", `${alpha.home}/order`, "/proc/libp2p/ctl");
    await until(
      "the node shows the death",
      async () => (await why()).includes("The libp2p Worker ended"),
      60_000,
    );

    await alpha.run("mesh", "revoke", "watcher");
    await using example = watch();
    await until("the node shows the refusal", async () => {
      await write();
      return /watcher\n +Refused a libp2p connection/.test(await why());
    }, 60_000);
    assert.equal(example.printed(), "");
  },
);
