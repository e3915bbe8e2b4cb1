/** The listener and the sign-in that `lux9 open` makes. */
import assert from "node:assert/strict";
import { Tokens } from "../../faces/access/mod.ts";
import { httpFolder } from "../../node/home/mod.ts";
import { until } from "../support/slowness.ts";
import { inFolder, lux9, ok } from "../support/lux9_command.ts";
import { TestNode } from "../support/node.ts";

Deno.test("lux9 open makes an address that lasts until it is turned off", (t) =>
  inFolder(async (home) => {
    let node = await TestNode.start({ home });
    try {
      const open = async () => new URL((await ok("open", "--print", "--home", home)).trim());
      const restart = async (meanwhile = () => {}) => {
        await node.stop();
        meanwhile();
        node = await TestNode.start({ home });
      };
      const { origin, port } = await open();
      const answers = () => fetch(origin).then((response) => response.text(), () => "");

      await t.step("a browser that signs in again is one device", async () => {
        let cookie = "";
        for (let i = 0; i < 2; i++) {
          const response = await fetch(`${origin}/api/v1/session`, {
            method: "POST",
            headers: { cookie, origin, "content-type": "application/json" },
            body: JSON.stringify({ token: (await open()).hash.slice("#ticket=".length) }),
          });
          assert.equal(response.status, 200, await response.text());
          cookie = response.headers.get("set-cookie").split(";")[0];
        }
        const tokens = JSON.parse(await ok("token", "ls", "--json", "--home", home));
        assert.equal(tokens.filter(({ kind }) => kind === "session").length, 1, JSON.stringify(tokens));
      });

      await t.step("an expired link names the command that makes another", async () => {
        const expires = new Date(Date.now() - 1000).toISOString();
        const { text } = await new Tokens(httpFolder(home)).create({ kind: "ticket", expires });
        const response = await fetch(`${origin}/api/v1/session`, {
          method: "POST",
          headers: { origin, "content-type": "application/json" },
          body: JSON.stringify({ token: text }),
        });
        assert.match(await response.text(), /has expired: get a new one with .*lux9 open/);
      });

      await t.step("after a restart, the page is at the same address without another command", async () => {
        await restart();
        assert.match(await answers(), /<html/i);
        assert.equal((await open()).origin, origin);
      });

      await t.step("another program on the port stops no start, and gets no ticket", async () => {
        let other;
        await restart(() => other = Deno.listen({ hostname: "127.0.0.1", port: Number(port) }));
        try {
          assert.match((await lux9("status", "--home", home)).out, /another program has taken this port/);
          const refused = await lux9("open", "--print", "--home", home);
          assert.equal(refused.out, "");
          assert.match(refused.err, /another program has taken this port/);
        } finally {
          other.close();
        }
        await until("the listener opens", async () => (await node.status()).httpWaiting === undefined);
        assert.equal((await open()).origin, origin);
      });

      await t.step("--off closes it, also after a restart", async () => {
        assert.match(await ok("open", "--off", "--home", home), new RegExp(`Closed port ${port}`));
        assert.equal(await answers(), "");
        await restart();
        assert.equal((await node.status()).http, undefined);
      });
    } finally {
      await node.stop();
    }
  }));
