/** go-libp2p, with its default settings, at the port of a real node. */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { peerOf } from "../../mesh/network/libp2p/worker/peer_ids.ts";
import { Lab, LabNode } from "../mesh/lab.ts";
import { networkMissing } from "../mesh/network.ts";
import { mustRun, run, which } from "./command.ts";
import { interopTest } from "./interop_test_case.ts";

const PORT = 5641;

interopTest(
  "a go-libp2p peer with a member's key connects to a node and identifies it",
  which("go") ? await networkMissing() : "needs Go",
  async () => {
    await using lab = await Lab.start(["alpha"], { yaml: `mesh:\n  listen: ["tcp!*!${PORT}"]\n` });
    const [alpha] = lab.nodes;
    const program = `${lab.network.folder}/golibp2p`;
    await mustRun("go", ["build", "-buildvcs=false", "-o", program, "."], {
      cwd: fileURLToPath(new URL("./golibp2p", import.meta.url)),
      env: { CGO_ENABLED: "0" },
      timeoutMs: 1_200_000,
    });
    await lab.network.add("gopher");
    const gopher = new LabNode(lab, "gopher", {});
    await alpha.run("mesh", "init", "lab", "--name", "alpha");
    await gopher.run("join", (await alpha.run("invite", "--role", "reader")).trim(), "--name", "gopher");
    const { key } = (await alpha.status()).members.find(({ way }) => way === "self")!;
    const address = `/ip4/${lab.network.address("alpha")}/tcp/${PORT}`;
    const [enter, ...words] = [...lab.network.on("gopher"), program, `${gopher.home}/mesh/key`];
    const connect = () => run(enter, [...words, `${address}/p2p/${peerOf(key)}`], { timeoutMs: 120_000 });

    const { code, stdout, stderr } = await connect();
    assert.equal(code, 0, stderr);
    const { agent, security, muxer, addresses, protocols } = JSON.parse(stdout);
    assert.deepEqual([agent, security, muxer], ["lux9", "/noise", "/yamux/1.0.0"]);
    assert.ok(addresses.includes(address), stdout);
    const page = await Deno.readTextFile(new URL("../../docs/design/protocols.md", import.meta.url));
    assert.ok(protocols.includes("/lux9/stream/1"), stdout);
    assert.deepEqual(
      protocols.filter((id: string) => !page.includes(`\`${id}\``)),
      [],
      "Not in docs/design/protocols.md",
    );

    await alpha.run("mesh", "revoke", "gopher");
    assert.equal((await connect()).code, 1);
  },
);
