/** The machine trusts the server's certificate, as it trusts a company's proxy. Only the key may count. */
import assert from "node:assert/strict";
import { newSecretKey } from "../../membership/mod.ts";
import { Identity } from "./identity.ts";
import { Listener } from "./listen.ts";
import { Lobby } from "./lobby.ts";

const CASES = [
  { name: "DENO_CERT", variable: "DENO_CERT", first: "" },
  { name: "NODE_EXTRA_CA_CERTS", variable: "NODE_EXTRA_CA_CERTS", first: "" },
  {
    name: "a trust store that was loaded earlier",
    variable: "DENO_CERT",
    first: "Deno.createHttpClient({}).close();",
  },
];

for (const { name, variable, first } of CASES) {
  Deno.test(`dialDirect: an authority in ${name} cannot stand in for a member`, async () => {
    const server = new Identity(newSecretKey());
    const other = new Identity(newSecretKey());
    const listener = new Listener("127.0.0.1", 0, {
      identity: server,
      proofMs: 30_000,
      lobby: new Lobby({ total: 8, perHost: 4 }),
      judge: () => undefined,
      take: (_key, _kind, stream) => stream.close(),
      report() {},
    });
    const authority = await Deno.makeTempFile();
    try {
      await Deno.writeTextFile(authority, server.certificate);
      const script = `
        import { dialDirect } from "./dial.ts";
        import { Identity } from "./identity.ts";
        ${first}
        const me = new Identity(${JSON.stringify(newSecretKey())});
        const address = { net: "tcp", host: "127.0.0.1", port: ${listener.port} };
        for (const key of ["${other.key}", "${server.key}"]) {
          await dialDirect(me, address, key, "9p", new AbortController().signal)
            .then((stream) => (console.log("taken"), stream.close()), ({ message }) => console.log(message));
        }
        console.log(Deno.env.get("${variable}"));`;
      const { stdout, stderr } = await new Deno.Command(Deno.execPath(), {
        args: ["eval", script],
        cwd: import.meta.dirname,
        env: { [variable]: authority, NO_COLOR: "1" },
      }).output();
      const [refusal, ...rest] = new TextDecoder().decode(stdout).split("\n");
      assert.match(refusal + new TextDecoder().decode(stderr), /does not hold the member's key/);
      assert.deepEqual(rest, ["taken", authority, ""]);
    } finally {
      await Deno.remove(authority);
      await listener.close();
    }
  });
}
