/** Host names in confined processes, against dnsmasq. commands_slow_test.ts has the other users of names. */
import assert from "node:assert/strict";
import { Tree } from "../../9p/mod.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { CASES, NameLab, nameLabMissing } from "./name_lab.ts";
import { comesTo, dialByNet, FETCHING_MODULE } from "./users.ts";

interopTest("confined processes find hosts in DNS", await nameLabMissing(), async (t) => {
  await using lab = await NameLab.start();
  await Promise.all([lab.startEnds("far"), lab.startEnds("dns")]);
  const module = `${lab.folder}/fetching.js`;
  const closed = `${lab.folder}/closed.js`;
  await Deno.writeTextFile(module, FETCHING_MODULE);
  await Deno.writeTextFile(closed, FETCHING_MODULE.replace("far.test", "secret.test"));
  const short = `${lab.folder}/short.js`;
  await Deno.writeTextFile(short, FETCHING_MODULE.replace("far.test", "far"));
  // The search finds far.test in DNS. Only a resolver that is asked for that whole name would take it from /etc/hosts.
  await lab.sh(
    "near",
    "echo 'search test' >>/etc/resolv.conf; cp /etc/hosts /etc/hosts.old; echo '10.77.0.9 far.test' >>/etc/hosts",
  );
  const node = await lab.startNode("near", {
    allow: { "user:none": { net: ["far.test:8000"] } },
    servers: {
      connect: { module, grants: { connect: ["far.test:8000"] } },
      network: { module, grants: { network: true } },
      short: { module: short, grants: { connect: ["far:8000"] } },
      closed: { module: closed },
    },
  });
  await using tree = await Tree.dial(node.socket);
  assert.equal(await tree.readText("/srv/short/address"), lab.farAddress);
  await lab.sh("near", "cat /etc/hosts.old >/etc/hosts");
  await using lasting = await dialByNet(tree, `${lab.network.address("dns")}!7000`);
  assert.equal(await tree.readText("/srv/network/reads"), "1");
  const started = await tree.readText("/srv/connect/started");

  const users: Record<string, () => Promise<string>> = {
    async "/net"() {
      await using connection = await dialByNet(tree, "far.test!8000");
      return connection.remote;
    },
    "a server with connect": () => tree.readText("/srv/connect/address"),
    "a server with network": () => tree.readText("/srv/network/address"),
  };
  for (const [name, change] of Object.entries(CASES)) {
    await change(lab);
    for (const [user, ask] of Object.entries(users)) {
      await t.step(`${user}: ${name}`, () => comesTo(lab.farAddress, ask));
    }
    await t.step(`a server without a grant asks nothing: ${name}`, async () => {
      await assert.rejects(tree.readText("/srv/closed/address"), /grants\.connect/);
      // The log has the questions in their order, so an earlier one would be there by then.
      await lab.try("near", "getent", "hosts", "last.test");
      await comesTo("true", () => Promise.resolve(`${lab.questions.includes("last.test")}`));
      assert.doesNotMatch(lab.questions, /secret\.test/);
    });
  }

  await t.step("a server with connect: a name server that answers only by UDP", async () => {
    await lab.sh("near", "ip -6 rule add ipproto tcp dport 53 prohibit");
    await lab.moveFar("10.77.0.104");
    await comesTo(lab.farAddress, users["a server with connect"]);
  });
  await t.step("a new resolv.conf costs a server no state, and /net no connection", async () => {
    assert.equal(await tree.readText("/srv/connect/started"), started);
    assert.equal(await tree.readText("/srv/network/reads"), "2");
    await lasting.data.write(0, Uint8Array.of(42));
    assert.deepEqual([...await lasting.data.readBytes(0, 1)], [42]);
  });
  await t.step("/net names a host that has no address", async () => {
    await assert.rejects(dialByNet(tree, "nobody.test!8000"), { code: "EHOSTUNREACH" });
    assert.match(await tree.readText("/log/errors"), /nobody\.test has no address \(ENOTFOUND\)/);
  });
});
